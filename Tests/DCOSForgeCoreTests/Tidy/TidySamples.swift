extension TidySample {
  static let all = sizes + directions + code + texts + pages

  private static func lines(_ count: Int) -> String {
    String(repeating: "  a()\n", count: count)
  }

  private static let sizes = [
    TidySample(
      rule: "lines have at most 100 columns",
      planted: [
        "Sources/A.swift": "a\n// " + String(repeating: "é", count: 98),
        "Makefile": String(repeating: "a", count: 101),
        "lab/a": String(repeating: "a", count: 101),
        "lab/b/c.py": String(repeating: "a", count: 101),
      ],
      found: [
        "Sources/A.swift:2: 101 columns", "Makefile:1: 101 columns", "lab/a:1: 101 columns",
        "lab/b/c.py:1: 101 columns",
      ],
      clean: [
        "Sources/A.swift": "// " + String(repeating: "é", count: 97),
        "Tests/A.sh": "# https://" + String(repeating: "a", count: 100),
        "docs/a.md": String(repeating: "a", count: 101),
        "lab/a.yaml": String(repeating: "a", count: 101),
        "lab/a/b.in": String(repeating: "a", count: 101),
      ]),
    TidySample(
      rule: "functions have at most 70 lines",
      planted: [
        "Sources/A.swift": "struct A {\nfunc f() {\n  g {\n\(lines(67))  }\n}\n}",
        "Tests/A.swift": "struct A {\nvar a: Int {\n\(lines(69))}\ninit() {\n\(lines(69))}\n}",
        "lab/a": "a_1() { # B\n  {\n\(lines(67))  }\n}\nb() { c; }\n",
      ],
      found: [
        "Sources/A.swift:2: f: 71 lines", "Tests/A.swift:2: a: 71 lines",
        "Tests/A.swift:73: init: 71 lines", "lab/a:1: a_1: 71 lines",
      ],
      clean: [
        "Sources/A.swift": "struct A {\nfunc f() {\n\(lines(68))}\nlet a = [\n\(lines(99))]\n}",
        "lab/a": "a() {\n\(lines(68))}\nb() { c; }\n\(lines(70))if d; then\n\(lines(70))fi\n",
      ]),
  ]

  private static let manifest = """
    func module(_ name: String, uses: String = "") {}
    module("Support", ["CCrypto"]),
    module("Model", uses: "Support"),
    module("Operations", as: "DCOSForgeCore", uses: \"""
      Support
      Model
      \""", [other]),
    module("Engine", uses: "Operations"),
    """

  private static let rows = "| `Support/` | a |\n| `Model/` | b |\n| `Operations/` | c |\n"

  private static let coreFile = "Sources/DCOSForgeCore/Engine/A.swift"
  private static let supportFile = "Sources/DCOSForgeCore/Support/A.swift"

  private static let directions = [
    TidySample(
      rule: "a module uses only modules listed before it",
      planted: ["Package.swift": "module(\"A\", uses: \"B\"),\nmodule(\"B\")"],
      found: ["Package.swift:1: A uses B, which is not listed before it"],
      clean: ["Package.swift": manifest]),
    TidySample(
      rule: "a module imports exactly what it names",
      planted: [
        "Package.swift": "module(\"Engine\", uses: \"Support\")",
        coreFile: "package import ForgeModel",
      ],
      found: [
        "Package.swift:1: Engine imports Model but does not name it",
        "Package.swift:1: Engine names Support but does not import it",
      ],
      clean: [
        "Package.swift": manifest, coreFile: "import DCOSForgeCore\nimport Glibc",
        "Sources/DCOSForgeCore/Model/A.swift": "import ForgeSupport",
        "Sources/DCOSForgeCore/Operations/A/B.swift": "import ForgeSupport\nimport ForgeModel",
      ]),
    TidySample(
      rule: "every directory of the core and its tests is a module",
      planted: [
        "Package.swift": manifest, "Sources/DCOSForgeCore/Extra/A.swift": "",
        "Tests/DCOSForgeCoreTests/Extra/A.swift": "",
      ],
      found: [
        "Sources/DCOSForgeCore/Extra/A.swift:1: is in no module of Package.swift",
        "Tests/DCOSForgeCoreTests/Extra/A.swift:1: is in no module of Package.swift",
      ],
      clean: ["Package.swift": manifest, coreFile: "", "Sources/DCOSForge/A.swift": ""]),
    TidySample(
      rule: "docs/architecture.md lists the modules",
      planted: ["Package.swift": manifest, "docs/architecture.md": rows],
      found: ["docs/architecture.md:1: has no table row for Engine"],
      clean: ["Package.swift": manifest, "docs/architecture.md": "\(rows)| `Engine/` | d |"]),
    TidySample(
      rule: "a C library has one importer",
      planted: [coreFile: "import CLibvirt"],
      found: ["\(coreFile):1: imports CLibvirt"],
      clean: [
        "Sources/DCOSForgeCore/Libvirt/A.swift": "import CLibvirt", coreFile: "// import CYAML",
      ]),
  ]

  private static let code = [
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
      rule: "the modules below the ports are pure",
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
      rule: "destructive calls go through the loss gate",
      planted: ["Sources/A.swift": "host.deleteVolume(a, in: b)"],
      found: ["Sources/A.swift:1: .deleteVolume("],
      clean: ["Sources/A.swift": "gate.erase(a)", "Tests/A.swift": "host.deleteVolume(a, in: b)"]),
    TidySample(
      rule: "nothing is forced",
      planted: [
        "Tests/A.swift": "try! f()\na as! B\n#expect(true)", "Sources/A.swift": "#if DEBUG",
      ],
      found: [
        "Tests/A.swift:1: try!", "Tests/A.swift:2: as!", "Tests/A.swift:3: #expect(true)",
        "Sources/A.swift:1: #if DEBUG",
      ],
      clean: ["Tests/A.swift": "if try !f() {}\n// try!\n#expect(a == true)\n\"fatalError(\""]),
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
        """, "Tests/A.swift": "onlyInTests()",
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
        func suspend() {}
        """, "Tests/A.swift": "suspend()",
      ]),
    TidySample(
      rule: "every test asserts",
      planted: [
        "Tests/A.swift": "@Test(arguments: [1]) func a(_ b: Int) { f() }\nfunc f() { #expect(a) }"
      ],
      found: ["Tests/A.swift:1: a asserts nothing"],
      clean: [
        "Tests/A.swift": """
        @Test func a() throws { try #require(b) }
        @Test func c() { tryAll("x", []) }
        func helper() {}
        """
      ]),
  ]

  private static let texts = [
    TidySample(
      rule: "nothing is left open",
      planted: [
        "Sources/a.sh": "a # TODO: b", "Tests/A.swift": "// XXX\n@Test(.disabled()) func a() {}",
      ],
      found: [
        "Sources/a.sh:1: TODO", "Tests/A.swift:1: XXX",
        "Tests/A.swift:2: disabled without a reason",
      ],
      clean: ["Sources/a.sh": "mktemp a.XXXXXX", "Tests/A.swift": "@Test(.disabled(\"slow\"))"]),
    TidySample(
      rule: "the product does not know the lab",
      planted: ["Sources/A.swift": "// see lab/README.md"],
      found: ["Sources/A.swift:1: lab/"],
      clean: ["Sources/A.swift": "\"collab/\"", "Tests/A.swift": "\"lab/lab\""]),
    TidySample(
      rule: "refusals have moves, which say what they erase",
      planted: ["Sources/A.swift": "ForgeError(.refused, f(next: 1))\nMove.run(\"wipe a\")"],
      found: ["Sources/A.swift:1: lacks next:", "Sources/A.swift:2: lacks erasing:"],
      clean: ["Sources/A.swift": "ForgeError(.refused, a, next: [.run(\"wipe a\", erasing: b)])"]),
    TidySample(
      rule: "the project stands by itself",
      planted: ["docs/a.md": "see /Users/me/a.md"],
      found: ["docs/a.md:1: /Users/"],
      clean: ["docs/a.md": "$output/work/a"]),
  ]

  private static let pages = [
    TidySample(
      rule: "every page is linked",
      planted: ["README.md": "[a](docs/a.md)", "docs/a.md": "[b](b.md)", "docs/b.md": ""],
      found: ["docs/b.md:1: no link from README.md"],
      clean: ["README.md": "[a](docs/a.md#b)", "docs/a.md": ""]),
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
