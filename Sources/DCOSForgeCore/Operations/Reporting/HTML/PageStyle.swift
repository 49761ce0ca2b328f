import ForgeSupport
internal import FoundationEssentials

enum PageStyle {
  /// The page's Content Security Policy, which allows only this style sheet.
  static var policy: String {
    let sum = Data(SHA256.digest(of: Array("\(sheet)".utf8))).base64EncodedString()
    return "default-src 'none'; style-src 'sha256-\(sum)'; base-uri 'none'; form-action 'none'"
  }

  static let sheet: StaticString = """
    :root {
      color-scheme: light dark;
      --paper: #fff; --soft: #f4f6f8; --line: #d5dbe1; --ink: #1b2126; --quiet: #56626d;
      --accent: #1f5fa8; --bar: #b9c9da; --on-accent: #fff;
      --ok: #14713f; --warn: #8a5a00; --fail: #b3261e; --unknown: #5d6873;
      --ok-soft: #e3f3ea; --warn-soft: #fbf0d6; --fail-soft: #fbe4e2; --unknown-soft: #e9edf0;
    }
    @media (prefers-color-scheme: dark) {
      :root {
        --paper: #14181c; --soft: #1c2227; --line: #343d45; --ink: #e5eaee; --quiet: #a0acb7;
        --accent: #7db4f5; --bar: #3f5368; --on-accent: #10161c;
        --ok: #5bcf95; --warn: #e8b94e; --fail: #ff8a80; --unknown: #a0acb7;
        --ok-soft: #173526; --warn-soft: #3a2f12; --fail-soft: #45201e; --unknown-soft: #272f36;
      }
    }
    * { box-sizing: border-box; }
    body {
      margin: 0 auto; max-width: 76rem; padding: 1.5rem 1.25rem 3rem;
      background: var(--paper); color: var(--ink); font: 0.9375rem/1.5 system-ui, sans-serif;
      font-variant-numeric: tabular-nums;
    }
    h1, h2, h3, h4, p, ul, dl, dd { margin: 0; padding: 0; }
    h1 { font-size: 1.75rem; line-height: 1.2; display: flex; flex-wrap: wrap; gap: 0.75rem;
      align-items: center; }
    h2 { font-size: 1.1875rem; margin: 2.5rem 0 0.75rem; }
    h3 { font-size: 0.9375rem; }
    h4 { font-size: 0.8125rem; font-weight: 500; color: var(--quiet); margin: 0.75rem 0 0.375rem; }
    p + p { margin-top: 0.5rem; }
    .scroll + h3, pre + h3 { margin: 1.25rem 0 0.25rem; }
    .cause + .cause, .facts + .cause { margin-top: 1rem; }
    :focus-visible { outline: 2px solid var(--accent); outline-offset: 2px; }
    code, pre { font: 0.8125rem/1.5 ui-monospace, monospace; overflow-wrap: anywhere; }
    pre { background: var(--soft); padding: 0.75rem; margin: 0.5rem 0 0; white-space: pre-wrap; }
    .quiet { color: var(--quiet); font-weight: 400; }
    .heard { position: absolute; width: 1px; height: 1px; overflow: hidden; clip-path: inset(50%);
      white-space: nowrap; }
    .banner { margin: 0 0 1rem; padding: 0.5rem 1rem; border: 2px solid; border-radius: 0.5rem; }
    .verdict { font-size: 0.9375rem; padding: 0.125rem 0.75rem; border-radius: 1rem; }
    .ok { background: var(--ok-soft); color: var(--ok); }
    .warn { background: var(--warn-soft); color: var(--warn); }
    .fail { background: var(--fail-soft); color: var(--fail); }
    .unknown, .waits, .ignored { background: var(--unknown-soft); color: var(--unknown); }
    .cause { border-left: 4px solid var(--fail); padding: 0.125rem 0 0.125rem 1rem; }
    .cause dl, .facts { display: grid; grid-template-columns: max-content 1fr;
      gap: 0.25rem 1rem; margin-top: 0.5rem; }
    dt { color: var(--quiet); }
    .host { border: 1px solid var(--line); border-radius: 0.5rem; padding: 0.75rem 1rem 1rem;
      margin-bottom: 1rem; }
    .nodes { list-style: none; display: grid; gap: 0.5rem;
      grid-template-columns: repeat(auto-fill, minmax(16rem, 1fr)); }
    .nodes li { background: var(--soft); color: var(--ink); border-left: 4px solid;
      border-radius: 0.25rem; padding: 0.375rem 0.75rem; }
    .nodes li.ok { border-color: var(--ok); } .nodes li.warn { border-color: var(--warn); }
    .nodes li.fail { border-color: var(--fail); }
    .nodes li.unknown { border-color: var(--unknown); }
    .nodes b { margin-right: 0.5rem; }
    .nodes span { white-space: nowrap; }
    .scroll { overflow-x: auto; }
    table { border-collapse: collapse; }
    th { text-align: left; font-weight: 500; color: var(--quiet); }
    td, th { padding: 0.25rem 1rem 0.25rem 0; vertical-align: top; }
    tbody tr { border-top: 1px solid var(--line); }
    td.number, th.number { text-align: right; white-space: nowrap; }
    .checks td { text-align: center; padding: 0; width: 2rem; min-width: 2rem; height: 1.75rem;
      vertical-align: middle; border: 1px solid var(--paper); }
    .checks thead th { vertical-align: bottom; padding: 0 0 0.5rem; }
    .checks thead span { writing-mode: vertical-rl; transform: rotate(180deg);
      white-space: nowrap; }
    .checks tbody th { color: var(--ink); white-space: nowrap; vertical-align: middle; }
    .checks tbody tr { border: 0; }
    details { margin-top: 1rem; }
    summary { cursor: pointer; color: var(--accent); width: max-content; max-width: 100%; }
    details > .scroll { margin-top: 0.5rem; }
    fieldset { border: 0; padding: 0; margin: 0 0 0.5rem; display: flex; gap: 1rem; }
    legend { float: left; color: var(--quiet); margin-right: 1rem; padding: 0; }
    .chart { display: flex; margin-top: 1rem; }
    .chart svg { display: block; font: 0.75rem system-ui, sans-serif; overflow: visible; }
    .chart .scroll { flex: 1; }
    .chart .scroll > svg, .chart .scroll svg svg { overflow: hidden; }
    .chart text { fill: var(--ink); } .chart .axis { fill: var(--quiet); }
    .chart line { stroke: var(--line); }
    .bar rect { fill: var(--bar); } .bar.critical rect { fill: var(--accent); }
    .bar.critical text { fill: var(--on-accent); }
    .bar.failed rect { fill: var(--fail); } .bar.failed text { fill: var(--paper); }
    .bar.stopped rect { fill: var(--paper); stroke: var(--quiet); stroke-dasharray: 3 2; }
    .run:has(.twice:checked) .chart .scroll > svg { width: 200%; }
    .run:has(.fourfold:checked) .chart .scroll > svg { width: 400%; }
    .run:has(.tenfold:checked) .chart .scroll > svg { width: 1000%; }
    .key { display: inline-block; width: 0.875rem; height: 0.875rem; vertical-align: -0.125rem;
      margin: 0 0.25rem 0 1rem; background: var(--bar); }
    .key:first-child { margin-left: 0; }
    .key.critical { background: var(--accent); } .key.failed { background: var(--fail); }
    footer { margin-top: 3rem; border-top: 1px solid var(--line); padding-top: 0.75rem;
      color: var(--quiet); }
    @media print {
      :root { color-scheme: light; }
      body { max-width: none; padding: 0; font-size: 9pt; }
      * { print-color-adjust: exact; }
      fieldset { display: none; }
      .scroll { overflow: visible; }
      h2, h3, h4 { break-after: avoid; }
      tr, .nodes li, .cause { break-inside: avoid; }
    }
    """
}
