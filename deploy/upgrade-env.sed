# Converts the deploy/.env of any release. `deploy/init` runs this with `sed -E`.

# compose.standing.yaml is a part of compose.yaml. Without COMPOSE_FILE, Compose finds an override file by itself.
/^# The files that Compose reads\./d
/^(# |export )?COMPOSE_FILE=["']?(\.\/)?compose\.yaml:(\.\/)?compose\.standing\.yaml["']?[[:space:]]*(#.*)?$/d
/^(export )?COMPOSE_FILE=/s/:([^:#]*\/)?compose\.standing\.yaml//

# The settings of `submit`, `sink` and their workers, and the comments that came with them.
/^(export )?(IN_FLIGHT|SAME_SETTINGS|SINK_STAYS|SINK_RESTART)=/d
/^# (A worker whose settings differ from|For the old fleet:|How many messages may wait|The sink stays after its run)/d

# This image was the default, and cannot compile the programs. An image of the user's choice stays.
s/^RUST_IMAGE=rust:1\.95-slim-trixie[[:space:]]*$/RUST_IMAGE=/
