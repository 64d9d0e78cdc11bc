"""Opens a mesh with another program, and prints what that finds: meshes.py trimesh|usd|blender FILE."""

import json
import sys
from typing import Any

Found = dict[str, Any]


def by_trimesh(file: str) -> Found:
    import trimesh

    loaded = trimesh.load_mesh(file)
    # Corners that differ only in the texture are one vertex.
    mesh = trimesh.Trimesh(loaded.vertices, loaded.faces)
    is_closed = mesh.is_watertight and mesh.is_winding_consistent and mesh.volume > 0
    return {"triangles": len(mesh.faces), "closed": bool(is_closed), "bounds": mesh.bounds.tolist()}


def by_usd(file: str) -> Found:
    from pxr import Usd, UsdGeom, UsdValidation

    stage = Usd.Stage.Open(file)
    validators = UsdValidation.ValidationRegistry().GetOrLoadAllValidators()
    faults = UsdValidation.ValidationContext(validators).Validate(stage)
    [mesh] = [UsdGeom.Mesh(prim) for prim in stage.Traverse() if prim.IsA(UsdGeom.Mesh)]
    return {
        "triangles": mesh.GetFaceCount(),
        "bounds": [list(corner) for corner in mesh.ComputeExtent(mesh.GetPointsAttr().Get())],
        "faults": [{"name": fault.GetName(), "message": fault.GetMessage()} for fault in faults],
    }


def by_blender(file: str) -> Found:
    import bpy

    bpy.ops.wm.read_factory_settings(use_empty=True)
    importers = {
        "glb": bpy.ops.import_scene.gltf,
        "obj": bpy.ops.wm.obj_import,
        "stl": bpy.ops.wm.stl_import,
        "usdz": bpy.ops.wm.usd_import,
    }
    importers[file.rsplit(".", 1)[1]](filepath=file)
    [thing] = [thing for thing in bpy.context.scene.objects if thing.type == "MESH"]
    places = [thing.matrix_world @ vertex.co for vertex in thing.data.vertices]
    return {
        "triangles": len(thing.data.polygons),
        "bounds": [[end(place[axis] for place in places) for axis in range(3)] for end in (min, max)],
        "coloured": any(image.size[0] > 0 for image in bpy.data.images) or len(thing.data.color_attributes) > 0,
    }


if __name__ == "__main__":
    readers = {"trimesh": by_trimesh, "usd": by_usd, "blender": by_blender}
    print("found:", json.dumps(readers[sys.argv[1]](sys.argv[2])))
