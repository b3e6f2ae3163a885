"""Unit tests, which need neither root nor a broker."""
