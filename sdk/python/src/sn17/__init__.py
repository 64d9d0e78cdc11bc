"""Generate 3D objects on an sn17 network, or mine with a Python function."""

from ._async_client import AsyncClient, AsyncTask
from ._client import Client, Task
from ._errors import ApiError, NetworkError, Sn17Error, TaskFailedError, WaitTimeoutError
from ._mining import mine
from ._types import TaskBody

__all__ = [
    "ApiError",
    "AsyncClient",
    "AsyncTask",
    "Client",
    "NetworkError",
    "Sn17Error",
    "Task",
    "TaskBody",
    "TaskFailedError",
    "WaitTimeoutError",
    "mine",
]
