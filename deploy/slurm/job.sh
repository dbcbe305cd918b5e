#!/bin/bash
# Makes one part of a run, with an LLM server of its own. The arguments go to `case2code run`. docs/slurm.md says more.
#
#   SERVER='vllm serve MODEL' sbatch --array=0-9 --gpus=1 job.sh corpus/ --out OUT --parts 10
#
# SERVER     starts the server, and gets --host and --port. Quote its words as in a shell. Without it, none is started
# CASE2CODE  starts the program, such as 'apptainer exec IMAGE.sif case2code'
#
#SBATCH --job-name=case2code --cpus-per-task=16 --mem=64G --time=4:00:00
#SBATCH --signal=B:USR1@300 --requeue --open-mode=append

part=${SLURM_ARRAY_TASK_ID:?submit this script with --array}
eval "program=(${CASE2CODE:-case2code})" || exit 2
previous=
for argument; do
  case $previous/$argument in
    --out/*) out=$argument ;;
    */--out=*) out=${argument#--out=} ;;
  esac
  previous=$argument
done

# Prints how many items of this part are done.
items_done() {
  local read_count='import json, sys; print(json.load(sys.stdin)["parts"][int(sys.argv[1])]["outcomes"])'
  "${program[@]}" status "$out" --json 2>/dev/null | python3 -c "$read_count" "$part" 2>/dev/null || echo 0
}

# Slurm sends this signal five minutes before the time limit.
trap 'time_is_up=1' USR1

if [ -n "$SERVER" ]; then
  port=$(python3 -c 'import socket; s = socket.socket(); s.bind(("127.0.0.1", 0)); print(s.getsockname()[1])') || exit 3
  # The key keeps other jobs on this node away from the server.
  key=$(od -An -N16 -tx1 /dev/urandom | tr -d ' ')
  export OPENAI_BASE_URL=http://127.0.0.1:$port/v1 OPENAI_API_KEY=$key VLLM_API_KEY=$key
  eval "serve=($SERVER)" || exit 2
  "${serve[@]}" --host 127.0.0.1 --port $port >>"server-$SLURM_JOB_ID.log" 2>&1 &
  server=$!
  trap 'kill $server 2>/dev/null' EXIT
fi

# It waits for the server by itself.
"${program[@]}" run --part "$part" "$@" &
run=$!

# This returns when the run or the server ends, or when the time is up.
wait -n
status=$?
kill -0 $run 2>/dev/null || exit $status

# The first signal lets the run save the answers that are on their way. The second ends it at once.
kill $run
(sleep 120 && kill $run) 2>/dev/null &
wait $run && exit 0
if [ -z "$time_is_up" ]; then
  echo "the server has ended before the run; see server-$SLURM_JOB_ID.log" >&2
  exit 3
fi
# Slurm does not limit how often a job requeues itself. The file has a line for each attempt.
attempts=attempts-${SLURM_ARRAY_JOB_ID}_$part.log
done_now=$(items_done)
echo "$done_now" >>"$attempts" || exit 3
# Without Python, the count is unknown.
if command -v python3 >/dev/null && [ "$(grep -cx "$done_now" "$attempts")" -ge 4 ]; then
  echo "part $part has finished no item in its last three attempts, so it is not requeued; see \`case2code status $out\`" >&2
  exit 3
fi
# The plain id of the last job would stand for the whole array.
scontrol requeue "${SLURM_ARRAY_JOB_ID}_$part"
