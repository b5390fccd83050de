version: 2
updates:
  - package-ecosystem: gomod
    directory: /
    schedule:
      interval: monthly
    groups:
      go-modules:
        update-types: [minor, patch]
    ignore: # go.mod explains why these modules are pinned
      - dependency-name: github.com/VictoriaMetrics/metrics
      - dependency-name: github.com/olekukonko/ll
      - dependency-name: github.com/olekukonko/tablewriter
  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly
    groups:
      actions:
        patterns: ["*"]
