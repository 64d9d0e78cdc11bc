"""Where ministack differs from AWS. Each module's `install` replaces the published functions that it wraps."""
