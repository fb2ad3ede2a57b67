extension PeriodPage {
    /// What the file needs in place of the dashboard's own style sheets.
    static let fileStyle: String = """
        :root {
          --sheet: #fff; --ink: #1c2024; --ink2: #545b63; --line: #c9c9c5; --hair: #e4e4e1; --link: #1d568f;
          --critical: #b01c14; --unknown: #6539b3; --attention: #835300;
          font: 14px/1.45 system-ui, "Segoe UI", Roboto, "Noto Sans", "DejaVu Sans", sans-serif;
          font-variant-numeric: tabular-nums; color: var(--ink); background: var(--sheet);
        }
        body { max-width: 1100px; margin: 0 auto; padding: 16px; }
        h1 { font-size: 1.6rem; margin: 0; }
        @page { size: A4; margin: 14mm; }
        @media print { :root { font-size: 11px; } body { padding: 0; } }
        """

    /// The style sheet of the page, which the dashboard loads as `history.css`.
    public static let style: String = """
        .history { min-width: 0; }
        .history :is(p, ul) { margin: 0; padding: 0; list-style: none; }
        .history section + section { margin-top: 1.7rem; }
        .history h2 { font-size: 1.1rem; color: var(--ink); margin: 0 0 .4rem; break-after: avoid; }
        .history :is(.dates, .note, .detail, .key, .terms, .scale, thead th) { color: var(--ink2); }
        .history .sentence { font-size: 1.25rem; font-weight: 500; margin: .5rem 0 .3rem; }
        .history :is(.sentence, .note, .subject, .what, .lane > span) { overflow-wrap: anywhere; }
        .history .lane { display: grid; grid-template-columns: min(11rem, 28%) minmax(0, 1fr); gap: 0 10px;
          align-items: center; border-bottom: 1px solid var(--line); break-inside: avoid; line-height: 1.2; }
        .history .lane > svg { display: block; width: 100%; }
        .history svg { overflow: visible; forced-color-adjust: none; }
        .history .patterns { position: absolute; }
        .history text { fill: var(--ink2); font-size: .85rem; text-anchor: middle; }
        .history text.last { text-anchor: end; }
        .history .rule { stroke: var(--hair); }
        .history .ink-unknown { fill: var(--unknown); }
        .history .ink-warning { stroke: var(--attention); stroke-width: 1.2; }
        .history .sign-critical { fill: var(--critical); }
        .history .sign-warning { fill: url(#history-warning); stroke: var(--attention); }
        .history .sign-unknown { fill: url(#history-unknown); stroke: var(--unknown); stroke-dasharray: 1 2; }
        .history .sign-planned { fill: var(--link); fill-opacity: .12; stroke: var(--link); }
        .history .sign-info { fill: var(--ink2); }
        .history .sign-change { fill: var(--ink); }
        .history .sign-work { fill: var(--sheet); stroke: var(--ink); }
        .history .repeated rect { fill-opacity: .25; stroke-dasharray: 4 2; }
        .history .repeated .sign-critical { stroke: var(--critical); stroke-width: 1.5; }
        .history .sample { margin-right: 6px; vertical-align: -1px; }
        .history .key { display: flex; flex-wrap: wrap; gap: 2px 16px; margin: .5rem 0 .2rem; break-before: avoid; }
        .history :is(.key, .terms, thead) { font-size: .9rem; }
        .history .terms { margin-bottom: .5rem; break-inside: avoid; break-after: avoid; }
        .history .wide { overflow-x: auto; }
        .history table { border-collapse: collapse; width: 100%; white-space: normal; }
        .history :is(th, td) { text-align: left; vertical-align: baseline; padding: .3rem .9rem .3rem 0;
          border-bottom: 1px solid var(--hair); font-weight: 400; }
        .history thead th { border-bottom-color: var(--line); }
        .history tr { break-inside: avoid; }
        .history :is(.when, .label) { white-space: nowrap; }
        .history .subject { min-width: 7rem; max-width: 14rem; font-weight: 500; }
        .history .lasted { min-width: 5rem; }
        .history .what { width: 55%; padding-right: 0; }
        .history .is-critical :is(.label, .message) { font-weight: 600; }
        .history .is-critical .label { color: var(--critical); }
        .history :is(.is-warning, .is-attention) .label { color: var(--attention); }
        .history .is-unknown .label { color: var(--unknown); }
        @media screen and (max-width: 640px) {
          .history text:nth-child(even), .history .entries thead { display: none; }
          .history .entries tr { display: flex; flex-wrap: wrap; padding: .3rem 0;
            border-bottom: 1px solid var(--hair); }
          .history .entries td { border: 0; padding-block: 0; min-width: 0; }
          .history .what { width: 100%; }
        }
        @media print {
          .history .wide { overflow: visible; }
          .history .totals :is(th, td) { font-size: .85rem; padding-block: .1rem; }
        }
        """
}
