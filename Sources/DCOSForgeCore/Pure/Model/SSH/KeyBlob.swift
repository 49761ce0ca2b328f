import ForgeSupport
internal import FoundationEssentials

/// A public key in SSH's wire format. See RFC 4253 section 6.6, RFC 5656 section 3.1, RFC 8709
/// section 4, and OpenSSH's PROTOCOL.u2f.
package struct KeyBlob {
  package let type: String
  private let fields: [ArraySlice<UInt8>]

  package init?(_ base64: String) {
    guard var reader = Data(base64Encoded: base64).map(WireReader.init) else { return nil }
    var fields: [ArraySlice<UInt8>] = []
    while reader.remaining > 0 {
      guard let field = reader.string() else { return nil }
      fields.append(field)
    }
    let counts = [
      "ssh-ed25519": 2, "ssh-rsa": 3, "ssh-dss": 5, "ecdsa-": 3, "sk-ssh-": 3, "sk-ecdsa-": 4,
    ]
    let type = String(decoding: fields.first ?? [], as: UTF8.self)
    guard counts.contains(where: { type.hasPrefix($0.key) && fields.count == $0.value })
    else { return nil }
    self.type = type
    self.fields = fields
  }

  var rsaBits: Int? {
    guard type == "ssh-rsa" else { return nil }
    let modulus = fields[2].drop { $0 == 0 }
    return modulus.count * 8 - (modulus.first?.leadingZeroBitCount ?? 0)
  }

  /// Whether OpenSSH supports the key type and any elliptic curve point has the correct length.
  package var isReadable: Bool {
    switch type {
    case "ssh-ed25519", "sk-ssh-ed25519@openssh.com": fields[1].count == 32
    case "ecdsa-sha2-nistp256", "sk-ecdsa-sha2-nistp256@openssh.com": fields[2].count == 65
    case "ecdsa-sha2-nistp384": fields[2].count == 97
    case "ecdsa-sha2-nistp521": fields[2].count == 133
    default: type == "ssh-rsa" || type == "ssh-dss"
    }
  }
}
