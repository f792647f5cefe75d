"""Runs a campaign's tasks with Work Queue's library, and keeps their record. It works in the folder of one run."""
