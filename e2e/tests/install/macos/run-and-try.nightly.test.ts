// Runs `corral run` and `corral try` on an imitation of a Mac, where their cluster has bare nodes.
import { describe, expect, it } from 'vitest';
import { imitationSkipReason, runOnMacOs } from '../../../support/macos/index.js';

/** Fails unless the members advertise exactly the endpoints that the command was given. */
const checkMemberList = `[ "$(etcdctl member list | cut -d, -f5 | tr -d " " | sort)" = "$(echo $ETCD_ENDPOINTS | tr , "\\n" | sort)" ]`;

describe.skipIf(imitationSkipReason !== undefined)('on macOS', { timeout: 180_000 }, () => {
  it('`corral try` finds the bug in the example, and passes with the fix', async ({ signal }) => {
    const { code, stdout, stderr } = await runOnMacOs(
      `cp -R examples/jobs/node "$TMPDIR/jobs"
      ln -s "$PWD/node_modules" "$TMPDIR/jobs"
      cd "$TMPDIR/jobs"
      echo '{"type": "module"}' >package.json
      search() { corral try --only "$1#1=answer-lost" -- node --test jobs.test.js; }
      search 'Txn: if jobs/0 exists: delete jobs/0' || echo "exit code $?"
      patch -p0 <fix.diff
      search 'Txn: if claims/jobs/0 does not exist: put claims/jobs/0'`,
      { signal },
    );

    expect(stdout, stderr).toMatch(/own-write.*exit code 9.*survived/s);
    expect(code, stderr).toBe(0);
  });

  it('`corral run` serves a fixed port through faults, and advertises its endpoints', async ({
    signal,
  }) => {
    const { code, stdout, stderr } = await runOnMacOs(
      `corral run --port 2379 -- sh -ec '
        ${checkMemberList}
        etcdctl put greeting hello
        corral fault isolate leader
        corral fault heal --all
        corral fault kill leader
        etcdctl --endpoints localhost:2379 get greeting'`,
      { signal },
    );

    expect(code, stderr).toBe(0);
    expect(stdout).toMatch(/isolated n\d · n\d is the leader.*killed n\d.*greeting\nhello\n$/s);
  });

  it('the members end when `corral run` is killed', async ({ signal }) => {
    const { code, stdout, stderr } = await runOnMacOs(
      `cd
      corral run -- sh -ec 'corral fault pause follower; corral status -o json >status || true; touch ready; sleep 600' >&2 &
      until [ -e ready ]; do kill -0 $!; sleep 0.1; done
      kill -KILL $!
      for pid in $(node -p 'JSON.parse(fs.readFileSync("status")).nodes.map(({ pid }) => pid).join(" ")'); do
        while kill -0 $pid; do sleep 0.1; done
        echo ended
      done`,
      { signal },
    );

    expect({ code, stdout }, stderr).toEqual({ code: 0, stdout: 'ended\n'.repeat(3) });
  });

  it.for([
    ['corral up --runtime process', 'process nodes need Linux'],
    ['corral run --workers 1 -- true', 'worker nodes need Linux'],
    ['corral run -- corral exec n1 -- true', 'cannot run a command on n1'],
  ] as const)('`%s` fails and names the alternatives', async ([command, reason], { signal }) => {
    const { code, stderr } = await runOnMacOs(command, { signal });

    expect(code, stderr).toBe(5);
    expect(stderr).toContain(reason);
    expect(stderr).toMatch(/--runtime docker.*dev container/s);
  });
});
