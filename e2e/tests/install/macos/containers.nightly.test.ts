// Tests the cluster commands with container nodes on an imitated Mac. One script uses one cluster,
// and prints a `NAME=VALUE` line for each observation.
import { describe, expect, it } from 'vitest';
import { baseImageSkipReason, useBaseImage } from '../../../support/base-image.js';
import { imitationSkipReason, runOnMacOs } from '../../../support/macos/index.js';

const script = String.raw`
exec 3>&1 >&2
set -x
note() { local name=$1; shift; echo "$name=$("$@" | tr '\n' ' ' | sed 's/ *$//')" >&3; }
status_of() { "$@" >&2 && echo 0 || echo $?; }
urls() { grep -oE 'http://[0-9.]+:[0-9]+' | grep -v ':2380$' | sort -u; }
members() { ETCDCTL_API=$1 etcdctl --endpoints "$2" member list | urls; }
proxies() {
  corral status -o json | node -p "JSON.parse(fs.readFileSync(0)).nodes
    .filter(({ name }) => name.startsWith('$1')).flatMap((node) => node.doorUrls).sort().join('\n')"
}

# The Docker daemon cannot see this directory.
export CORRAL_HOME=$TMPDIR/corral
trap 'corral down --all' EXIT
corral up --workers 1 --cloud-config central=examples/article/central.yaml \
  --cloud-config worker=examples/article/worker.yaml
eval "$(corral env)"
n1=$(proxies n1 | head -1)
w1=$(proxies w1 | head -1)

note proxies proxies n
note v2Members members 2 "$n1"
note v3Members members 3 "$n1"
note membersThroughWorker members 2 "$w1"
note syncedOnHost env ETCDCTL_API=2 etcdctl --endpoints "$w1" set /key value
note syncedOnNode corral exec w1 -- env ETCDCTL_API=2 etcdctl get --quorum /key

corral fault partition client / n1
note clientCut status_of curl -s --max-time 1 "$n1/version"
note nodeDuringClientCut status_of corral exec w1 -- curl -s "$n1/version"
corral fault heal --all
corral fault refuse client:n1
note clientRefused status_of curl -s "$n1/version"
corral fault heal --all
corral fault partition w1 / n1
note nodeCut status_of corral exec w1 -- curl -s --max-time 1 "$n1/version"
note clientDuringNodeCut status_of curl -s "$n1/version"
corral fault heal --all

corral node add --role central
note addedMember status_of corral exec w1 -- curl -s "$(proxies n4 | head -1)/version"

corral dev etcd-client w1
note devCode status_of corral exec w1 -- test -e /usr/lib/corral/dev/etcdctl.mjs
corral node stop w1
corral dev --reset
port=$(corral status -o json | node -p "new URL(JSON.parse(fs.readFileSync(0)).nodes.find(({ name }) => name === 'w1').clientUrls[0]).port")
node -e "http.createServer((_, response) => response.end()).listen($port, '127.0.0.1')" &
curl -s --retry 30 --retry-delay 1 --retry-connrefused "127.0.0.1:$port"
note startWithPortTaken status_of corral node start w1
kill $!
corral node start w1
note devCodeAfterReset status_of corral exec w1 -- test -e /usr/lib/corral/dev/etcdctl.mjs

note ssh corral ssh n1 -- whoami
note logs corral logs n1
note dashboard status_of curl -fso /dev/null "$(corral open)"
corral cp n1:/etc/hostname "$TMPDIR/copied"
note copied cat "$TMPDIR/copied"
note down corral down
`;

/** curl's exit codes. */
const [succeeded, refused, timedOut] = ['0', '7', '28'];

describe.skipIf(imitationSkipReason ?? baseImageSkipReason)('on macOS', () => {
  useBaseImage();

  it(
    'runs a cluster whose advertised URLs work on the Mac and on the nodes, and obey faults',
    { timeout: 300_000 },
    async ({ signal }) => {
      const { code, stdout, stderr } = await runOnMacOs(script, { signal });

      expect(code, stderr).toBe(0);
      const { proxies, ...observations } = Object.fromEntries(
        [...stdout.matchAll(/^(\w+)=(.*)$/gm)].map(([, name = '', value]) => [name, value]),
      );
      expect(proxies).toMatch(/^(http:\/\/127\.0\.0\.1:\d+ ?){6}$/);
      expect(observations).toEqual({
        v2Members: proxies,
        v3Members: proxies,
        membersThroughWorker: proxies,
        syncedOnHost: 'value',
        syncedOnNode: 'value',
        clientCut: timedOut,
        nodeDuringClientCut: succeeded,
        clientRefused: refused,
        nodeCut: timedOut,
        clientDuringNodeCut: succeeded,
        addedMember: succeeded,
        devCode: succeeded,
        startWithPortTaken: '5',
        devCodeAfterReset: '1',
        ssh: 'core',
        logs: expect.stringContaining('"pkg":"etcdserver"') as unknown,
        dashboard: succeeded,
        copied: 'n1',
        down: expect.stringContaining('nothing left behind') as unknown,
      });
    },
  );
});
