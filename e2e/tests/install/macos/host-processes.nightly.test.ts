// Tests the features that need the process and socket tables, on the imitation of a Mac. Each case has a network of
// its own, so it cannot reach a real etcd.
import { describe, expect, it } from 'vitest';
import { imitationSkipReason, runOnMacOs } from '../../../support/macos/index.js';

const besideServer = 'node e2e/tests/install/macos/with-host-etcd.mjs';

describe.runIf(imitationSkipReason === undefined)('on macOS', () => {
  it("does not start a command beside the user's etcd", async () => {
    const { code, stdout, stderr } = await runOnMacOs(
      `${besideServer} corral run --central 1 -- echo started`,
    );

    expect(stderr).toMatch(/pid \d+, listens on 127.0.0.1:2379/);
    expect([code, stdout]).toEqual([5, '']);
  });

  it("finds the user's etcd even if netstat fails and lsof does not show it", async () => {
    const preload = `const tools = require("node:child_process"), { spawnSync } = tools;
      tools.spawnSync = (path, ...rest) => /netstat$/.test(path) ? spawnSync("/missing") : spawnSync(/lsof$/.test(path) ? "/usr/bin/true" : path, ...rest);
      require("node:module").syncBuiltinESMExports();`;

    const { code, stdout, stderr } = await runOnMacOs(`echo '${preload}' >~/broken-tools.cjs
      ${besideServer} node -r ~/broken-tools.cjs packages/cli/bin/corral.js run --central 1 -- echo started`);

    expect(stderr).toContain('another process listens on 127.0.0.1:2379');
    expect([code, stdout]).toEqual([5, '']);
  });

  it('ends a process that has detached from a run, but no other process', async () => {
    const detach =
      'child_process.spawn("node", ["-e", "setTimeout(Date,601e3)"], { detached: true, stdio: "ignore" }).unref()';

    const { stdout, stderr } = await runOnMacOs(`node -e 'setTimeout(Date,602e3)' &
      corral try --central 1 --only 'PUT /v2/keys/a#1=refused' -- sh -c 'node -e "$0"; curl -s -XPUT "$CORRAL_URL/v2/keys/a"; true' '${detach}'
      ps ax -o args=`);

    expect(stdout.match(/(?<=^\S*node .*-e setTimeout\(Date,)60\d/gm), stderr).toEqual(['602']);
    expect(stderr).not.toContain('netstat');
  });

  it("runs the command if netstat shows nothing, and etcd's ports are free", async () => {
    const preload = `const tools = require("node:child_process"), { spawnSync } = tools;
      tools.spawnSync = (path, ...rest) => spawnSync(path.endsWith("/netstat") ? "/usr/bin/true" : path, ...rest);
      require("node:module").syncBuiltinESMExports();`;

    const { code, stderr } = await runOnMacOs(`echo '${preload}' >~/broken-netstat.cjs
      node -r ~/broken-netstat.cjs packages/cli/bin/corral.js run --central 1 --repeat 2 -- true`);

    expect([code, stderr]).toEqual([0, 'corral: passed 2 of 2\n']);
  });

  it.each([
    ['jobs', 'node --test jobs.test.js', 'exit 0'],
    ['jobs.js one', 'node jobs.js one', 'exit 137'],
  ])('with --kill "%s" in a path with spaces, `%s` ends with %s', async (text, command, end) => {
    const { stdout, stderr } = await runOnMacOs(`mkdir ~/'My Projects'; cd ~/'My Projects'
      echo 'fetch(process.env.CORRAL_URL + "/v2/keys/a", { method: "PUT" })' | tee jobs.js >jobs.test.js
      corral try --central 1 --kill '${text}' --only 'PUT /v2/keys/a#1=killed-after' -- sh -c '${command}; echo "exit $?" >>ends' >&2 || true
      sort ends | tail -n 1`);

    expect(stdout, stderr).toBe(`${end}\n`);
  });

  it('shares the runs of lsof and ps among concurrent connections', async () => {
    const preload = `const tools = require("node:child_process"), { spawnSync } = tools;
      tools.spawnSync = (path, ...rest) => (console.log("ran", path), spawnSync(path, ...rest));
      require("node:module").syncBuiltinESMExports();`;
    const client =
      'for (let i = 0; i < 60; i++) http.get(process.env.CORRAL_URL + "/v2/keys/a", (r) => r.resume()).on("error", Date)';

    const { stdout, stderr } = await runOnMacOs(`echo '${preload}' >~/count.cjs
      node -r ~/count.cjs packages/cli/bin/corral.js try --central 1 --kill other --only 'GET /v2/keys/a#60=refused' -- node -e '${client}'`);

    expect(stdout.match(/^ran .*lsof$/gm)?.length, stderr).toBeLessThan(20);
    expect(stdout.match(/^ran .*ps$/gm)?.length).toBeLessThan(60);
  });
});
