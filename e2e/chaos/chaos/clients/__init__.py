"""Producers and consumers, which record their observations in the history."""
