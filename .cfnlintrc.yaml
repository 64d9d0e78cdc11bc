# `cargo xtask lint` runs cfn-lint on every template that it finds, with the hints, and has no exception.
# These names are for `cfn-lint` without arguments, in the repository root.
templates:
  - template.yaml
  - infra/*/template.yaml
include_checks:
  - I
