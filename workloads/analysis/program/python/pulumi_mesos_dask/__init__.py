"""Dask clusters whose workers are Mesos tasks."""

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from .cluster import MesosCluster

__all__ = ["MesosCluster"]


def __getattr__(name: str) -> object:
    # Imported on demand: a worker must be able to report that Dask cannot be imported.
    if name == "MesosCluster":
        from .cluster import MesosCluster

        return MesosCluster
    raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
