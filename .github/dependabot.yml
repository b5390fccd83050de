version: 2
updates:
  - package-ecosystem: gomod
    directory: /
    schedule:
      interval: monthly
    groups:
      go-modules:
        update-types: [minor, patch]
    ignore:
      - dependency-name: github.com/VictoriaMetrics/metrics # go.mod explains why it is pinned
  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly
    groups:
      actions:
        patterns: ["*"]
