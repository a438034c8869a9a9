# Go modules and npm packages are updated by hand: they are pinned to versions that work together, and the built web client is committed.
version: 2
updates:
  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly
    groups:
      actions:
        patterns: ["*"]
