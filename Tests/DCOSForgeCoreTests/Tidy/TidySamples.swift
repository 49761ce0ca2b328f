extension TidySample {
  private static let coreFile = "Sources/DCOSForgeCore/Operations/Engine/A.swift"
  private static let supportFile = "Sources/DCOSForgeCore/Pure/Support/A.swift"

  static let all: [TidySample] = [
    TidySample(
      rule: "a C library has one importer",
      planted: [coreFile: "import CLibvirt"],
      found: ["\(coreFile):1: imports CLibvirt"],
      clean: [
        "Sources/DCOSForgeCore/Adapters/Libvirt/A.swift": "import CLibvirt",
        coreFile: "// import CYAML",
      ]),
    TidySample(
      rule: "clocks and tasks come from the context",
      planted: [
        coreFile: """
        let a = Date()
        Task { await a }
        let clock: some Clock = .continuous
        let b = "\\(Date.now)"
        """
      ],
      found: [
        "\(coreFile):1: Date()", "\(coreFile):2: Task {", "\(coreFile):3: .continuous",
        "\(coreFile):4: Date.now",
      ],
      clean: [
        coreFile: "// Task { }\nwithTaskGroup(of: Int.self) { Date(timeIntervalSince1970: 1) }",
        "Tests/A.swift": "Task { }",
      ]),
    TidySample(
      rule: "the directories below the ports are pure",
      planted: [
        supportFile: "import Glibc\nfunc f() async { print(Int.random(in: 0..<1)) }\nfunc random()"
      ],
      found: [
        "\(supportFile):1: Glibc", "\(supportFile):2: async", "\(supportFile):2: .random(",
        "\(supportFile):2: print(", "\(supportFile):3: func random",
      ],
      clean: [supportFile: "// async\nlet a = \"print(\"", coreFile: "func f() async {}"]),
    TidySample(
      rule: "all output leaves through the console",
      planted: ["Sources/A.swift": "OutputQueue.standard.write(a, to: 1)\nfputs(a, stderr)"],
      found: ["Sources/A.swift:1: OutputQueue.standard.write", "Sources/A.swift:2: fputs("],
      clean: [
        "Sources/A.swift": "OutputQueue.standard.finish()\n// fputs(", "Tests/A.swift": "puts(a)",
      ]),
    TidySample(
      rule: "one writer stores the metadata",
      planted: ["Sources/A.swift": "host.setMetadata(a, uuid: b)"],
      found: ["Sources/A.swift:1: .setMetadata("], clean: ["Sources/A.swift": "writer.write(a)"]),
    TidySample(
      rule: "errors are told apart by their codes",
      planted: ["Sources/A.swift": "error.summary.hasPrefix(a)"],
      found: ["Sources/A.swift:1: .summary.hasPrefix("],
      clean: ["Sources/A.swift": "error.code == .diskFull"]),
    TidySample(
      rule: "destructive calls go through the loss gate",
      planted: ["Sources/A.swift": "host.deleteVolume(a, in: b)"],
      found: ["Sources/A.swift:1: .deleteVolume("],
      clean: ["Sources/A.swift": "gate.erase(a)", "Tests/A.swift": "host.deleteVolume(a, in: b)"]),
    TidySample(
      rule: "advice says what it destroys",
      planted: [
        "Sources/A.swift": #"f("this deletes all: `docker system " + "prune`")"#,
        "Sources/B.swift": #"f(.local(["dcos", "service", "shutdown", id]))"#,
        "docs/a.md": "This erases a disk.\n\nIf it waits, create that\npod again.",
      ],
      found: [
        "Sources/A.swift:1: never advise docker system prune",
        "Sources/B.swift:1: say what is lost by dcos service shutdown",
        "docs/a.md:3: say what is lost by create that pod again",
      ],
      clean: [
        "Sources/A.swift":
          #"f("`docker image prune` " + "deletes untagged images") // mkfs.xfs -f"#,
        "docs/a.md": "This stops its containers:\n\n```\nsystemctl restart docker\n```",
      ]),
    TidySample(
      rule: "programs start with a chosen environment",
      planted: [coreFile: "Subprocess.run(\n  .name(a))\nrun(.path(a))\nexecv(a, b)"],
      found: ["\(coreFile):1: run( .name(", "\(coreFile):3: run(.path(", "\(coreFile):4: execv("],
      clean: [coreFile: "Subprocess.run(.program(a, []))"]),
    TidySample(
      rule: "nothing is forced",
      planted: ["Sources/A.swift": "try! f()\na as! B\n#if DEBUG"],
      found: ["Sources/A.swift:1: try!", "Sources/A.swift:2: as!", "Sources/A.swift:3: #if DEBUG"],
      clean: ["Sources/A.swift": "if try !f() {}\n// try!\n\"fatalError(\""]),
    TidySample(
      rule: "every declaration is used",
      planted: [
        "Sources/A.swift": """
        enum E { case a, b }
        struct S { let x: Int; init(x: Int) { self.x = x } }
        func f() { _ = (E.a, S(x: 1)) }
        private func recursive() { recursive() }
        f()
        func onlyInTests() {}
        """, "Tests/IntegrationTests/A.swift": "onlyInTests()",
      ],
      found: [
        "Sources/A.swift:1: case b is unused", "Sources/A.swift:2: let x is unused",
        "Sources/A.swift:4: func recursive is unused",
        "Sources/A.swift:6: func onlyInTests is unused outside Tests",
      ],
      clean: [
        "Sources/A.swift": """
        enum E: String { case a, b }
        struct S: Encodable { let x = 1 }
        f("\\(E.self) \\(S())")
        """
      ]),
    TidySample(
      rule: "refusals have remedies, which say what they erase",
      planted: ["Sources/A.swift": "ForgeError(.refused, f(next: 1))\nRemedy.run(\"wipe a\")"],
      found: ["Sources/A.swift:1: lacks next:", "Sources/A.swift:2: lacks erasing:"],
      clean: ["Sources/A.swift": "ForgeError(.refused, a, next: [.run(\"wipe a\", erasing: b)])"]),
    TidySample(
      rule: "every link leads somewhere",
      planted: ["docs/a.md": "# One `two`\n[x](../gone.md), [y](#one-three), [z](../../up.md)"],
      found: [
        "docs/a.md:2: ../gone.md leads nowhere", "docs/a.md:2: #one-three leads nowhere",
        "docs/a.md:2: ../../up.md leads nowhere",
      ],
      clean: [
        "docs/a.md": "# One `two`: x\n[y](#one-two-x), [z](../README.md#top), [w](https://a.b/c)",
        "README.md": "# Top\n```\n[no](link.md)\n```\n[a](docs/a.md#one-two-x)",
      ]),
  ]
}
