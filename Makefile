# Start with `make test` and `make up`. `make help` lists the other targets.
#
# The default is a debug build: it compiles in about half the time, `make test` uses the same
# objects, and the tool spends its time waiting for VMs. For a release build: `make up
# CONFIG=release`.
CONFIG ?= debug
# The executable that `make install` installs, and the installation prefix.
DCOSFORGE ?= .build/release/dcosforge
PREFIX ?= /usr/local
# The size of the lab's cluster: seven, small or tiny. Default: the existing cluster's, else seven.
LAB ?=
# The seed with which test-simulation samples a set that would take over half an hour.
SAMPLE ?= $(shell git rev-list --count HEAD 2>/dev/null || echo 0)
# Runs `swift test` with the integration tests; shows only failures, skips and the summary.
SWIFT_TEST = Tests/run
# For long runs and timing assertions: all modules optimized, in a separate build directory.
OPTIMIZED_TEST = DCOSFORGE_OPTIMIZE=1 $(SWIFT_TEST) --scratch-path .build/optimized
# The tables that `swift test` only samples, and that every change must pass in full: what earlier
# releases stored, the command line, and DC/OS's verdicts on configurations.
TABLES = [.](StoredFormat|InterruptedRun|GenconfSample)Tests
TABLES := $(TABLES)|[.](AdvisedOptions|CommandPage|Remedy|ScriptOutput)Tests
SWIFT_SOURCES = Plugins Sources Tests Package.swift
SHELL_SOURCES = $(shell grep -rlE --exclude='*.in' '^(\#!/.*sh$$|\# shellcheck shell)' \
	bench lab packaging .ci genconf Tests/package Tests/monitoring Tests/run Tests/lab-runner \
	Tests/native-nodes Sources/DCOSForgeCore/Pure/NodeProtocol/Scripts 2>/dev/null)
BUILD_PACKAGES = libvirt-dev libssh2-1-dev libssl-dev libxml2-dev libyaml-dev pkg-config zlib1g-dev
TEST_PACKAGES = curl openssh-server openssh-client python3-yaml python3-jsonschema xorriso \
	iproute2 ipset iptables iputils-ping openssl procps xz-utils
LINT_PACKAGES = shellcheck shfmt python3 python3-venv
PACKAGE_PACKAGES = dpkg-dev g++ libicu-dev liblzma-dev lintian python3
LONG_PACKAGES = default-jre-headless libzookeeper-java
REPORT_PACKAGES = chromium python3
# Tests for the sanitizers: the C shims, their callers, and all concurrent code. Only these test
# directories and files are built.
THREAD_TESTS = Contract Engine Libvirt Operations/Lifecycle/UpTests.swift SSH \
	Programs/SeedImageTests.swift
ADDRESS_TESTS = Configuration Contract Genconf/GenconfYAMLTests.swift Libvirt SSH \
	Programs/SeedImageTests.swift

SCENARIOS = $(basename $(notdir $(wildcard lab/scenarios/*.sh)))
LAB_RUN = DCOSFORGE=.build/$(CONFIG)/dcosforge lab/run

# The commit that `dcosforge --version` prints. A source archive has it in Commit.c instead.
COMMIT = $(shell git describe --always --dirty --exclude='*' --abbrev=12 2>/dev/null)
RELEASE_BUILD = DCOSFORGE_COMMIT="$(COMMIT)" swift build -c release --static-swift-stdlib

# $(call install,PACKAGES): installs and lists the Debian packages that are missing, if any.
install = @lab/lib/install-packages $(1)

.PHONY: help
help: ## list these commands
	@{ sed -n 's/^\([a-z0-9-]*\):.*## \(.*\)/  make \1|\2/p' Makefile; \
		echo '  make lab-SCENARIO|a scenario of `lab/run --list` (STAGES="a b": some; root)'; } | \
		column -t -s '|'

.PHONY: up
up: lab-check ## bring a cluster up in the lab: seven nodes, or LAB=small (five) or tiny (three)
	@[ "$$(id -u)" = 0 ] || sudo true # asks for the password before the builds print anything
	$(call install,$(BUILD_PACKAGES))
	@$(MAKE) --no-print-directory --jobs=2 build lab-image
	DCOSFORGE=.build/$(CONFIG)/dcosforge DCOSFORGE_LAB_SIZE=$(LAB) lab/lab up

.PHONY: lab-image
lab-image:
	@lab/lab build

# Checks the host before the build, which takes minutes.
.PHONY: lab-check
lab-check:
	@lab/lab check

.PHONY: build
build: ## build the executable (CONFIG=debug or release)
	$(call install,$(BUILD_PACKAGES))
	$(if $(filter release,$(CONFIG)),$(RELEASE_BUILD),swift build -c $(CONFIG)) --product dcosforge

.PHONY: install
install: $(DCOSFORGE) ## install the release build under PREFIX, with completions and man pages
	DESTDIR=$(DESTDIR) packaging/install $(DCOSFORGE) $(PREFIX)

.PHONY: uninstall
uninstall: ## remove what `make install` has put under PREFIX; clusters and their state stay
	cd "$(DESTDIR)$(PREFIX)" && rm -rf bin/dcosforge share/doc/dcosforge share/man/man1/dcosforge*.1.gz \
		share/bash-completion/completions/dcosforge share/zsh/site-functions/_dcosforge \
		share/fish/vendor_completions.d/dcosforge.fish

.PHONY: package
package: .build/release/dcosforge ## build a .deb and an archive in .build/packages
	$(call install,$(PACKAGE_PACKAGES))
	packaging/package .build/release .build/packages

.build/release/dcosforge:
	@echo "$@ is missing: make build CONFIG=release" >&2; exit 1

.PHONY: test
test: ## run the unit and integration tests (FILTER=PlannerTests, ONLY=Planning)
	$(call install,$(BUILD_PACKAGES) $(TEST_PACKAGES))
	$(if $(ONLY),DCOSFORGE_PART_OF_TESTS='$(ONLY)') $(SWIFT_TEST) $(if $(FILTER),--filter '$(FILTER)')

.PHONY: build-tests
build-tests:
	$(call install,$(BUILD_PACKAGES) $(TEST_PACKAGES))
	DCOSFORGE_INTEGRATION=1 swift build --build-tests

.PHONY: test-mutants
test-mutants: ## run the mutation tests (MUTANTS="a b": only those)
	Tests/mutants $(MUTANTS)

.PHONY: test-tables
test-tables: ## test every row of the tables of stored formats, commands and configurations
	$(call install,$(BUILD_PACKAGES) $(TEST_PACKAGES))
	DCOSFORGE_SEEDS=20 $(SWIFT_TEST) --filter '$(TABLES)'

.PHONY: test-seeds
test-seeds: ## run the unit tests optimized, with every table row and 20 points of each sweep
	$(call install,$(BUILD_PACKAGES) $(TEST_PACKAGES))
	DCOSFORGE_SEEDS=20 $(OPTIMIZED_TEST) --skip IntegrationTests

.PHONY: test-runner
test-runner: ## test the lab's runner on a lab without VMs (root)
	Tests/lab-runner

.PHONY: test-native
test-native: build ## test the lab's native nodes, and that they leave the host clean (root)
	DCOSFORGE=.build/$(CONFIG)/dcosforge Tests/native-nodes

.PHONY: test-simulation
test-simulation: ## run test-seeds with 1,000 seeds, every fault, and more malformed responses
	$(call install,$(BUILD_PACKAGES) $(TEST_PACKAGES))
	DCOSFORGE_SEEDS=$(or $(SEEDS),1000) DCOSFORGE_EXHAUSTIVE=$(SAMPLE) \
		$(OPTIMIZED_TEST) --skip IntegrationTests
	DCOSFORGE_FUZZ=50000 DCOSFORGE_TEST_LARGE=1 $(OPTIMIZED_TEST) --skip-build \
		--filter 'HostileNumber|RunOrderTests'

.PHONY: test-long
test-long: ## fuzz; test huge inputs and responses, 1,000 nodes and a real ZooKeeper ensemble (root)
	$(call install,$(BUILD_PACKAGES) $(TEST_PACKAGES) $(LONG_PACKAGES))
	# These measure time, so they run one by one.
	DCOSFORGE_FUZZ=50000 DCOSFORGE_TEST_LARGE=1 $(OPTIMIZED_TEST) --no-parallel \
		$(addprefix --filter ,RealQuorumTests RedactionTimeTests SickNodesTests ScaleTests \
		StatusTests GenconfReviewTests GenconfFuzz HostileInputTests RedactionTests \
		ReadScriptTests HostileAnswerTests HostileNodeCommandTests HostileTextTests)

.PHONY: test-el7
test-el7: ## test the node scripts with a curl older than 7.66 from conda-forge; needs micromamba
	[ -x .build/el7/bin/curl ] || \
		micromamba create -q -y -p $(CURDIR)/.build/el7 -c conda-forge curl=7.52.1
	DCOSFORGE_TEST_CURL=$(CURDIR)/.build/el7/bin/curl $(SWIFT_TEST) \
		--filter 'EnterpriseLinuxTests|ReadScriptTests|QuorumScriptTests|HealthScriptTests'

.PHONY: test-libvirt
test-libvirt: ## run the hypervisor contract tests on a real libvirtd (root)
	$(call install,$(BUILD_PACKAGES) $(TEST_PACKAGES))
	lab/run contract

.PHONY: test-report
test-report: ## test `report` pages in a real browser, and the alert rules; after `make build`
	$(call install,$(REPORT_PACKAGES))
	Tests/report .build/$(CONFIG)/dcosforge
	Tests/monitoring

.PHONY: test-package
test-package: ## package the debug build and test it in a clean Debian; after `make build` (root)
	$(call install,$(PACKAGE_PACKAGES) mmdebstrap)
	Tests/package

# $(call present,TESTS): fails if a path is missing, so that a rename cannot silently drop tests.
present = @for tests in $(1); do ls -d Tests/*Tests/$$tests >/dev/null || exit; done

# $(call sanitized,NAME,TESTS,COMMAND): runs swift with a sanitizer, in a separate build directory.
sanitized = DCOSFORGE_DEBUG_INFO=1 DCOSFORGE_INTEGRATION=1 DCOSFORGE_TEST_NO_SKIP=1 \
	DCOSFORGE_PART_OF_TESTS="$(2)" swift $(3) --scratch-path .build/$(1) --sanitize $(1)

# libvirt, and with it libtirpc, is loaded at run time. The sanitizers wrap libtirpc's functions,
# and have nothing to call unless it is loaded at startup.
preloaded = LD_PRELOAD=libtirpc.so.3

.PHONY: build-thread
build-thread:
	$(call install,$(BUILD_PACKAGES) $(TEST_PACKAGES))
	$(call present,$(THREAD_TESTS))
	$(call sanitized,thread,$(THREAD_TESTS),build --build-tests --disable-xctest)

.PHONY: test-thread
test-thread: build-thread ## test the concurrent code under the thread sanitizer
	DCOSFORGE_SEEDS=5 $(preloaded) \
		TSAN_OPTIONS="halt_on_error=1 suppressions=$(CURDIR)/Tests/thread-sanitizer.supp" \
		$(call sanitized,thread,$(THREAD_TESTS),test --disable-xctest)

.PHONY: build-address
build-address:
	$(call install,$(BUILD_PACKAGES) $(TEST_PACKAGES))
	$(call present,$(ADDRESS_TESTS))
	$(call sanitized,address,$(ADDRESS_TESTS),build --build-tests --disable-xctest)

.PHONY: test-address
test-address: build-address ## test the C library wrappers under the address sanitizer
	ASAN_OPTIONS=detect_leaks=0:malloc_context_size=8 $(preloaded) \
		$(call sanitized,address,$(ADDRESS_TESTS),test --disable-xctest)

.PHONY: lab-shell
lab-shell: ## open a shell in which dcosforge, virsh and ssh reach the lab's nodes
	@lab/lab shell

.PHONY: lab-status
lab-status: ## show the lab's processes and paths
	@lab/lab status

.PHONY: lab-down
lab-down: ## stop and remove the lab; keeps the image cache
	@lab/lab down

.PHONY: lab-clean
lab-clean: ## run lab-down, and remove the image cache
	@lab/lab clean

.PHONY: lab-test
lab-test: lab-check build ## run the scenarios that have not passed yet, in parallel (root)
	DCOSFORGE=.build/$(CONFIG)/dcosforge lab/run-all

.PHONY: lab-release
lab-release: lab-check ## test the DC/OS stand-in on its own, without VMs (root)
	$(call install,$(shell grep '^[a-z]' lab/release/packages))
	lab/release/test

# These run on the cluster of `make up`, if there is one.
lab-faults lab-drains lab-pages: export DCOSFORGE_LAB ?= $(if $(wildcard .lab/size),.lab)

.PHONY: $(SCENARIOS:%=lab-%)
$(SCENARIOS:%=lab-%): lab-%: lab-check build
	$(LAB_RUN) $(or $(addprefix $*:,$(STAGES)),$*)

.PHONY: format
format: ## format the Swift sources
	swift format --in-place --recursive --parallel $(SWIFT_SOURCES)

.PHONY: lint
lint: lint-python ## check the style of Swift, shell and Python, and the list of mutants
	$(call install,$(LINT_PACKAGES))
	swift format lint --recursive --strict --parallel $(SWIFT_SOURCES)
	shellcheck --external-sources $(SHELL_SOURCES)
	Tests/node-programs
	Tests/mutants --check
	DCOSFORGE_PART_OF_TESTS=Tidy $(SWIFT_TEST) --scratch-path .build/lint

.PHONY: lint-python
lint-python: ## run only ruff and mypy (FIX=1 lets ruff format and fix first)
	$(call install,$(LINT_PACKAGES))
	lab/lib/lint-python $(if $(FIX),--fix)
