# To be sourced after install.sh, in a folder for temporary files. Starts an S3 server on loopback, with the bucket `bucket`.
# `server` is its process, and the function `s3` sends a request.
port=${S3_PORT:-18333}
install_missing curl=curl
PATH=$PATH:$root/target/seaweedfs/bin
command -v weed >/dev/null || micromamba create -q -y -p "$root/target/seaweedfs" -c conda-forge seaweedfs
echo '{"identities": [{"name": "test", "actions": ["Admin"], "credentials": [{"accessKey": "dummy", "secretKey": "dummy"}]}]}' >s3.json
weed server -dir . -ip 127.0.0.1 -ip.bind 127.0.0.1 -master.telemetry=false -master.volumeSizeLimitMB 64 -master.port $((port + 1)) \
  -volume.port $((port + 2)) -filer.port $((port + 3)) -s3 -s3.port "$port" -s3.config s3.json >weed.log 2>&1 &
server=$!
export AWS_ACCESS_KEY_ID=dummy AWS_SECRET_ACCESS_KEY=dummy AWS_ENDPOINT_URL=http://127.0.0.1:$port
s3() { curl -fsS --noproxy '*' --aws-sigv4 aws:amz:us-east-1:s3 -u dummy:dummy -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' "${@:2}" "$AWS_ENDPOINT_URL/$1"; }
s3 bucket -X PUT --retry 90 --retry-delay 1 --retry-all-errors 2>/dev/null || { tail weed.log >&2; exit 1; }
