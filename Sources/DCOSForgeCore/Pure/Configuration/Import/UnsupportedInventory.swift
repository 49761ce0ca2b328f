/// The format of a file that could not be parsed as an inventory, with advice for it.
struct UnsupportedInventory {
  let name: String
  let advice: String

  private static let list = "pass the output of `ansible-inventory -i FILE --list`"
  private static let write = "list the hosts under [masters], [agents_private] and [agents_public]"

  /// Identifies the format. Nil means that the file may be an inventory with a mistake.
  init?(_ bytes: [UInt8]) {
    let head = Array(bytes.prefix(16 << 10))
    let lines = SourceText(head).lines
    let statements = lines.map { $0.drop(while: \.isWhitespace).prefix(200) }
      .filter { !$0.isEmpty && !$0.hasPrefix("#") && $0 != "---" }
    let first = statements.first ?? ""
    func has(_ start: Regex<Substring>) -> Bool {
      statements.prefix(200).contains { $0.prefixMatch(of: start) != nil }
    }
    (name, advice) =
      if first.hasPrefix("$ANSIBLE_VAULT;") {
        (
          "encrypted with Ansible Vault",
          "pass the output of `ansible-inventory -i FILE --list --ask-vault-pass`"
        )
      } else if first.hasPrefix("-----BEGIN PGP") || first.hasPrefix("\0GITCRYPT") {
        ("encrypted with GnuPG or git-crypt", "decrypt it")
      } else if head.starts(with: "#!".utf8) || head.starts(with: "\u{7F}ELF".utf8) {
        ("a dynamic inventory script or executable, which dcosforge does not run", Self.list)
      } else if head.contains(0) {
        ("binary, such as an archive or a spreadsheet", Self.write)
      } else if lines.contains(where: { $0.hasPrefix("plugin:") }) {
        ("the configuration of a dynamic inventory plugin", Self.list)
      } else if has(/.*"terraform_version"/) {
        ("a Terraform state", Self.write)
      } else if has(/(?:module|resource|provider|variable) +"/) {
        ("a Terraform configuration", Self.write)
      } else if has(/\[[^\]]+\.(?:hosts|vars)[.\]]|children *= *\[/) {
        ("a TOML inventory", Self.list)
      } else if first.hasPrefix("[defaults]") {
        ("an ansible.cfg", "pass the file that its inventory setting names")
      } else if first.prefixMatch(of: /(?i:Host|Match|Include) +[^=]+$/) != nil {
        ("an ssh_config", "pass it with --ssh-config")
      } else if first.prefixMatch(of: /- |\[\s*(?:[{"]|$)/) != nil {
        ("a YAML or JSON list, such as a playbook", Self.write)
      } else if first.prefixMatch(of: /[0-9.]+\s+[^=#]+$/) != nil {
        ("a table of addresses and names, such as /etc/hosts", Self.write)
      } else if first.prefixMatch(of: /[^\s,:=\[{]+,/) != nil {
        ("a comma-separated list (CSV)", Self.write)
      } else {
        ("", "")
      }
    if name.isEmpty { return nil }
  }
}
