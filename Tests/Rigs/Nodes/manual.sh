# shellcheck shell=bash disable=SC2154
# The commands of the manual on the machines of machines.sh, and the bucket that they name.

# Runs the shell blocks of one section on cp1, as they are written.
follow() { # PAGE HEADING
    local commands
    commands=$(awk -v heading="## $2" '/^## / { here = $0 == heading }
        /^```/ { block = $0 == "```sh"; next } here && block' "$project/$1")
    printf '\n== %d s, %s\n%s\n' "$SECONDS" "$2" "${commands:?the section has no commands}"
    on 1 bash -ec "$commands" </dev/null 2>&1 | tee "$scratch/output"
}

s3() { # METHOD PATH [OPTION...]
    on 1 curl --silent --show-error --fail-with-body -X "$1" --aws-sigv4 aws:amz:us-east-1:s3 \
        --user "$AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY" -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' "${@:3}" \
        "https://s3.example.com/vault$2"
}

objects() { s3 GET '' | tr '<' '\n' | sed -n 's/^Key>//p'; }

# Starts MinIO and the first machine.
start_bucket() {
    export AWS_ACCESS_KEY_ID=fleet-admin AWS_SECRET_ACCESS_KEY=not-a-secret
    mkdir "$scratch/certs"
    echo '10.0.0.1 s3.example.com' >>"$scratch/etc/hosts"
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -subj /CN=s3.example.com \
        -addext subjectAltName=DNS:s3.example.com -keyout "$scratch/certs/private.key" -out "$scratch/certs/public.crt"
    install -m 644 "$scratch/certs/public.crt" "$scratch/etc/ssl/certs/ca-certificates.crt"
    MINIO_ROOT_USER=$AWS_ACCESS_KEY_ID MINIO_ROOT_PASSWORD=$AWS_SECRET_ACCESS_KEY MINIO_UPDATE=off MINIO_BROWSER=off \
        "$companions/minio/minio" server --address 10.0.0.1:443 --certs-dir "$scratch/certs" "$scratch/minio" \
        >"$scratch/minio.log" 2>&1 &
    new_machine 1
    eventually s3 PUT '' -H 'x-amz-bucket-object-lock-enabled: true'
    s3 PUT '?object-lock=' -H 'Content-Type: text/xml' --data '<ObjectLockConfiguration>
        <ObjectLockEnabled>Enabled</ObjectLockEnabled>
        <Rule><DefaultRetention><Mode>COMPLIANCE</Mode><Days>1</Days></DefaultRetention></Rule></ObjectLockConfiguration>'
}
