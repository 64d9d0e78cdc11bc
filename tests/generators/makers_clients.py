"""The makers' own clients get from the stand-ins what they expect of the real services."""

import asyncio
import os
from pathlib import Path

# Otherwise importing Tripo's client asks servers on the internet where this machine is.
os.environ["TRIPO_DISABLE_GEO_DETECTION"] = "1"

import fal_client
import replicate
import tripo3d
from rented import KEY, Fal, Replicate, Tripo
from user import page


def the_client_of_fal_takes_its_stand_in() -> None:
    with Fal(b"object") as fal:
        # Its variable for the host implies https.
        assert fal_client.client.QUEUE_URL_FORMAT == "https://queue.fal.run/"
        fal_client.client.QUEUE_URL_FORMAT = f"{fal.url}/"
        client, arguments = fal_client.SyncClient(key=KEY), {"image_url": fal_client.encode_file("picture.png")}
        assert page(client.subscribe("tripo3d/triposplat", arguments)["model_mesh"]["url"]) == b"object"
        client.submit("tripo3d/triposplat", arguments).cancel()
        assert [job.is_cancelled for job in fal.jobs] == [False, True]
        fal.failure = "filtered"
        assert list(client.submit("tripo3d/triposplat", arguments).iter_events())[-1].error == "filtered"


def the_client_of_replicate_takes_its_stand_in() -> None:
    with Replicate(b"object") as service:
        client = replicate.Client(api_token=KEY, base_url=service.url)
        assert client.accounts.current().username == "me"
        version = client.models.get("firtoz/trellis").latest_version
        given = {"images": [Path("picture.png")], "save_gaussian_ply": True, "generate_color": False}
        made, cancelled, failed = (client.predictions.create(version=version, input=given) for _ in range(3))
        made.wait()
        cancelled.cancel()
        service.failure = "filtered"
        failed.wait()
        assert (page(made.output["gaussian_ply"]), cancelled.status, failed.error) == (
            b"object",
            "canceled",
            "filtered",
        )


def the_client_of_tripo_takes_its_stand_in() -> None:
    async def ask(tripo: Tripo) -> None:
        async with tripo3d.TripoClient(api_key=KEY, v3_base_url=tripo.url) as client:
            assert (await client.get_balance()).balance == 100
            for task in [await client.text_to_model("a lamp"), await client.image_to_model("picture.png")]:
                assert page((await client.wait_for_task(task, polling_interval=0.05)).output.model_url) == b"object"
            tripo.failure = "filtered"
            assert (await client.get_task(task)).error_msg == "filtered"

    with Tripo(b"object") as tripo:
        asyncio.run(ask(tripo))


TESTS = [
    the_client_of_fal_takes_its_stand_in,
    the_client_of_replicate_takes_its_stand_in,
    the_client_of_tripo_takes_its_stand_in,
]
