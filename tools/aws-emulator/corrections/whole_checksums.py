"""Checksums of multipart uploads.

ministack ignores `x-amz-checksum-type: FULL_OBJECT`, and always stores a checksum of the parts' checksums. A client
that downloads the object cannot verify that one.
"""

from typing import Any

from ministack.services import s3

Response = tuple[int, dict[str, str], bytes]

FULL_OBJECT = "FULL_OBJECT"

published_create = s3._create_multipart_upload
published_complete = s3._complete_multipart_upload


def install() -> None:
    s3._create_multipart_upload = create
    s3._complete_multipart_upload = complete


def create(bucket: str, key: str, headers: dict[str, str]) -> Response:
    response: Response = published_create(bucket, key, headers)
    upload_id = s3.fromstring(response[2]).findtext("{*}UploadId")
    if upload_id:
        s3._multipart_uploads[upload_id]["checksum_type"] = headers.get("x-amz-checksum-type")
    return response


def complete(bucket: str, key: str, body: bytes, query: dict[str, Any], headers: dict[str, str]) -> Response:
    upload = s3._multipart_uploads.get(s3._qp(query, "uploadId")) or {}
    response: Response = published_complete(bucket, key, body, query, headers)
    if response[0] == 200 and upload.get("checksum_type") == FULL_OBJECT:
        content = b"".join(part["body"] for _, part in sorted(upload["parts"].items()))
        algorithm = upload["checksum_algorithm"]
        stored = s3._ensure_bucket(bucket)["objects"][key]
        # In place, because the object's version shares this dictionary.
        stored["checksums"][algorithm] = s3._compute_s3_checksum(algorithm, content)
        stored["checksum_type"] = FULL_OBJECT
    return response
