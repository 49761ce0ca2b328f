import ForgeModel

/// The known faults of proxies and certificates, as yum, dnf, curl and Docker report them. They
/// must precede the package faults, because the first match wins and yum ends each of these errors
/// with "No more mirrors to try".
extension KnownFaults {
  static let downloads: [KnownFault] = [
    KnownFault(
      "proxy-login", "the proxy requires authentication",
      signs: [
        .init(
          .error, "Proxy Authentication Required", "Error 407 ", "returned error: 407",
          "HTTP code 407", "Status code: 407", "CONNECT tunnel failed, response 407",
          "Tunnel connection failed: 407")
      ],
      cause: "the proxy's URL has no user and password, or the proxy rejects them",
      fix:
        "set `proxy.url` to http://USER:PASSWORD@HOST:PORT, with special characters "
        + "percent-encoded; Docker supports only basic authentication",
      command: .dcosforge("config show"),
      source: "RFC 9110 section 15.5.8; curl lib/http_proxy.c; Go net/http"),
    KnownFault(
      "certificate-expired", "a server's certificate has expired or is not yet valid",
      signs: [
        .init(
          .error, "Certificate has expired", "certificate has expired",
          "certificate is not yet valid")
      ],
      cause:
        "the clock is wrong, the certificate was not renewed, or the image's ca-certificates have "
        + "an expired root",
      fix:
        "correct the clock (`time.servers`), renew the certificate, or add the current root CA to "
        + "`ca_certificates`", command: .onNode("date -u"), source: "NSS; OpenSSL; Go crypto/x509"),
    KnownFault(
      "certificate-name", "a server's certificate is for a different host name",
      signs: [
        .init(
          .error, "does not match the server's certificate", "does not match target host name",
          "no alternative certificate subject name", "curl#51 - ", "Curl error (51)",
          "x509: certificate is valid for", "x509: certificate is not valid for any names",
          "doesn't contain any IP SANs", "relies on legacy Common Name")
      ],
      cause:
        "the URL has an address or a name that the certificate does not list, or another server "
        + "responds in its place",
      fix: "use a name that the certificate lists, or reissue it; adding a CA does not help",
      command: .dcosforge("config show"), source: "NSS; curl lib/vtls/openssl.c; Go crypto/x509"),
    KnownFault(
      "pull-certificate", "the registry's certificate is not trusted",
      signs: [.init(.error, "from daemon…x509: ")],
      cause:
        "the certificate is signed by a proxy or a private CA, or the image's ca-certificates are "
        + "outdated",
      fix:
        "add the CA to `ca_certificates`, or provide a `docker save` archive in dcos.nginx.archive",
      command: .onNode("rpm -q ca-certificates"),
      source: "Go crypto/x509"),
    KnownFault(
      "certificate-untrusted", "a server's certificate is not trusted",
      signs: [
        .init(
          .error, "curl#60 - ", "Curl error (60)", "curl: (60)", "SSL certificate problem",
          "Certificate issuer is not recognized", "issuer has been marked as not trusted",
          "Peer cert cannot be verified", "Problem with the SSL CA cert",
          "CERTIFICATE_VERIFY_FAILED", "certificate signed by unknown authority")
      ],
      cause:
        "the certificate is signed by a proxy or a private CA, the server omits an intermediate "
        + "certificate, or the client's ca-certificates are outdated or damaged",
      fix:
        "add the CA to `ca_certificates`; for a download by dcosforge itself, to the local trust "
        + "store", command: .onNode("rpm -q ca-certificates"),
      source: "NSS; curl lib/vtls/openssl.c; Go crypto/x509"),
    KnownFault(
      "proxy-unreachable", "the proxy is unreachable",
      signs: [
        .init(
          .error, "Could not resolve proxy", "Couldn't resolve proxy", "curl#5 - ",
          "Unsupported proxy ", "proxyconnect tcp", "error connecting to proxy")
      ],
      cause: "the proxy's name does not resolve, its scheme or port is wrong, or it is down",
      fix: "check `proxy.url` and `network.resolvers`", command: .dcosforge("config show"),
      source: "curl lib/url.c; Go net/http"),
    KnownFault(
      "proxy-refuses", "the proxy does not open a tunnel to the server",
      signs: [
        // Go reports a proxy's response by its reason phrase alone, whereas a registry's response
        // includes the status code.
        .init(
          .error, "from proxy after CONNECT", "CONNECT tunnel failed", "Proxy CONNECT aborted",
          "Tunnel connection failed", "from daemon…https://…: Forbidden",
          "from daemon…https://…: Bad Gateway", "from daemon…https://…: Service Unavailable",
          "from daemon…https://…: Gateway Time")
      ],
      cause: "the proxy's policy denies the host or port (403), or it cannot reach the server",
      fix: "allow the server on the proxy, or add an internal server to `proxy.no_proxy`",
      command: .dcosforge("config show"), source: "curl lib/http_proxy.c; moby/moby issue 40507"),
  ]
}
