"""Secrets that a template generates.

ministack ignores `ExcludePunctuation`. A secret that begins and ends with a quote loses both in an edge.
"""

import string
from typing import Any

from ministack.services.cloudformation import provisioners

published_secret = provisioners._sm_secret_string


def install() -> None:
    provisioners._sm_secret_string = secret_string


def secret_string(properties: dict[str, Any]) -> Any:
    """The published value of a template's secret, without punctuation if the template says so."""
    wanted = properties.get("GenerateSecretString") or {}
    if str(wanted.get("ExcludePunctuation")).lower() == "true":
        excluded = wanted.get("ExcludeCharacters", "") + string.punctuation
        properties = properties | {"GenerateSecretString": wanted | {"ExcludeCharacters": excluded}}
    return published_secret(properties)
