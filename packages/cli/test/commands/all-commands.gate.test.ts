// Runs the CLI's commands against one small cluster. Most run in this process, because starting
// Node and loading the code takes longer than the commands themselves.
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { runAsSubprocess, runInProcess, createTempHome } from '../run-cli.js';
import type { RunResult } from '../run-cli.js';

type Status = {
  readonly schema: number;
  readonly name: string;
  readonly state: string;
  readonly leader: string | null;
  readonly nodes: readonly {
    readonly name: string;
    readonly role: string;
    readonly state: string;
    readonly clientUrls: readonly string[];
    readonly faults: readonly string[];
    readonly memberId: string | null;
    readonly pid: number | null;
  }[];
};

const home = createTempHome(afterAll);
const environment = { HOME: home };
const corral = (...args: readonly string[]): Promise<RunResult> =>
  runInProcess(args, { home, environment });
const corralSubprocess = (...args: readonly string[]): Promise<RunResult> =>
  runAsSubprocess(args, { home });
const corralJson = async (...args: readonly string[]): Promise<Status> => {
  const result = await corral(...args, '-o', 'json');
  expect(result.code, result.stderr).toBe(0);
  return JSON.parse(result.stdout) as Status;
};
let up: RunResult;

beforeAll(async () => {
  up = await corralSubprocess('up', '--central', '3', '--workers', '1', '--failover', 'quick');
});

afterAll(async () => {
  await corral('down', '--all');
});

describe('corral up', () => {
  it('prints one line per step on stderr and the result on stdout', () => {
    expect(up.code, up.stderr).toBe(0);
    const line = /^\d{4}-\d\d-\d\dT[\d:.]+Z (ok \w+(?: \w+)?) {2,}\S.* {2}\d+\.\d s$/;
    // Ignore the heartbeat lines that slow steps print on a busy machine.
    const steps = up.stderr.split('\n').flatMap((text) => line.exec(text)?.[1] ?? []);
    expect(steps).toEqual([
      'ok preflight',
      'ok discovery',
      'ok central nodes',
      'ok worker nodes',
      'ok proof',
    ]);
    expect(up.stderr).toContain('cluster "default"');
    expect(`${up.stderr}${up.stdout}`).not.toContain('\u001b');
    expect(up.stdout).toMatch(/^Ready in \d+\.\d s\. Healthy: can lose 1 of 3 central nodes\.\n/);
    expect(up.stdout).toContain('corral fault kill leader');
    expect(up.stdout).toContain('corral etcdctl put hello world');
  });

  it('changes nothing when it is run again', async () => {
    const before = await corralJson('status');
    const repeated = await corral('up');
    const sameOptions = await corral('up', '--central', '3', '--workers', '1');

    expect(repeated.code, repeated.stderr).toBe(0);
    expect(repeated.stdout).toMatch(
      /^Unchanged, \d\.\d s\. Healthy: can lose 1 of 3 central nodes\.\n/,
    );
    expect(sameOptions.stdout).toMatch(/^Unchanged/);
    expect((await corralJson('status')).nodes).toMatchObject(
      before.nodes.map(({ memberId, pid }) => ({ memberId, pid })),
    );
  });

  it('rejects options that differ from the running cluster, and shows the difference', async () => {
    const { code, stderr } = await corral('up', '--central', '5');

    expect(code).toBe(4);
    expect(stderr).toMatch(
      /E_CLUSTER_EXISTS \(4\) {2}"default" has been running since .* with 3\+1 nodes/,
    );
    expect(stderr).toContain('your options differ from it: central: 3 -> 5');
    expect(stderr).toContain(
      '--recreate --failover quick --runtime process --central 5 --workers 1  # deletes its data',
    );
  });

  it('suggests `corral node add` or `corral node rm` if --workers differs from the running cluster', async () => {
    const moreWorkers = await corral('up', '--workers', '3');
    const fewerWorkers = await corral('up', '--workers', '0');

    expect([moreWorkers.code, fewerWorkers.code]).toEqual([4, 4]);
    expect(moreWorkers.stderr).toMatch(
      /fix {5}for i in \$\(seq 2\); do corral node add --role worker \|\| break; done$/m,
    );
    expect(fewerWorkers.stderr).toMatch(/fix {5}corral node rm w1$/m);
  });
});

describe('`corral status` and `corral ls`', () => {
  it('prints the status as a table or as JSON', async () => {
    const text = (await corral('status')).stdout;
    const status = await corralJson('status');

    expect(text).toMatch(/^HEALTHY {2}can lose 1 of 3 central nodes\nNODE +ROLE +STATE +TERM/);
    expect(status).toMatchObject({ schema: 1, name: 'default', state: 'healthy' });
    expect(status.nodes.map(({ name, role, state }) => [name, role, state])).toEqual([
      ['n1', 'central', 'running'],
      ['n2', 'central', 'running'],
      ['n3', 'central', 'running'],
      ['w1', 'worker', 'running'],
    ]);
    expect(status.nodes.filter((node) => node.memberId !== null).length).toBe(3);
  });

  it('lists one row per cluster', async () => {
    const { stdout } = await corral('ls');

    expect(stdout).toMatch(
      /^NAME +RUNTIME +STATE +NODES +LEADER +AGE +DISK\ndefault +process +healthy +4\/4 +n\d +\d+ s +[\d.]+ MiB\n$/,
    );
  });
});

describe('commands on a running cluster', () => {
  it('runs etcdctl against the cluster and passes its exit code through', async () => {
    expect(await corralSubprocess('etcdctl', 'set', '/hello', 'world')).toMatchObject({
      code: 0,
      stdout: 'world\n',
    });
    const missing = await corral('etcdctl', 'get', '/none');
    expect(missing.code).toBe(4);
    expect(missing.stderr).toMatch(/^Error: +100: Key not found/);
  });

  it("runs a `corral exec` command in the node's root directory, with the node's etcd endpoint", async () => {
    const viaWorker = await corral('exec', 'w1', '--', 'etcdctl', 'get', '/hello');
    const pwd = await corral('exec', 'n1', '--', 'pwd');
    const failed = await corral('exec', 'n1', '--', 'sh', '-c', 'exit 7');

    expect(viaWorker.stdout).toBe('world\n');
    expect(pwd.stdout).toMatch(/\/nodes\/n1\/root\n$/);
    expect(failed.code).toBe(7);
  });

  it('applies link faults to a program that `corral exec` runs on a node', async () => {
    const { nodes } = await corralJson('status');
    const [url = ''] = nodes.find((node) => node.name === 'n2')?.clientUrls ?? [];
    const get = [
      'exec',
      'n1',
      '--',
      'etcdctl',
      '--timeout',
      '500ms',
      '--endpoints',
      url,
      'get',
      '/hello',
    ];

    const before = await corral(...get);
    await corral('fault', 'partition', 'n1', '/', 'n2');
    const during = await corral(...get);
    const fromOutside = await corral('etcdctl', '--endpoints', url, 'get', '/hello');
    await corral('fault', 'heal', '--all');

    expect(before.stdout).toBe('world\n');
    expect(during.code).not.toBe(0);
    expect(fromOutside.stdout).toBe('world\n');
  });

  it('reports that the program given to `corral exec` does not exist', async () => {
    const { code, stderr } = await corral('exec', 'n1', '--', 'no-such-program');

    expect(code).toBe(127);
    expect(stderr).toMatch(/E_PROGRAM_MISSING \(127\) {2}command no-such-program not found on n1/);
  });

  it('prints and unsets the variables for etcd clients with `corral env`', async () => {
    const { stdout } = await corral('env');
    const unset = await corral('env', '--unset');
    const extractUrl = (text: string): string | undefined => /CORRAL_URL=(.*)/.exec(text)?.[1];
    await corral('fault', 'partition', 'n1', '/', 'n2,n3');
    const during = await corral('env');
    await corral('fault', 'heal', '--all');

    expect(stdout).toMatch(
      /^export ETCDCTL_ENDPOINTS=http:\/\/127\.[\d.]+:2379,.*\nunset ETCDCTL_API\nexport CORRAL_NAME=default\nexport CORRAL_URL=http:\/\/127\.[\d.]+:2379\nexport ETCD_ENDPOINTS=(http.*)\nexport CORRAL_DIRECT_ENDPOINTS=\1\nexport CORRAL_ETCDCTL_ENDPOINTS=\1\nexport CORRAL_ENV_NAME=default\n$/,
    );
    expect(unset.stdout).toBe(
      'unset ETCDCTL_ENDPOINTS ETCDCTL_API CORRAL_NAME CORRAL_URL ETCD_ENDPOINTS CORRAL_DIRECT_ENDPOINTS CORRAL_ETCDCTL_ENDPOINTS CORRAL_ENV_NAME\n',
    );
    expect((await corral('env', '--api', 'v3')).stdout).toContain('export ETCDCTL_API=3\n');
    expect(extractUrl(during.stdout), 'n1 is cut off').not.toBe(extractUrl(stdout));
  });

  it('prints the logs of one node or all nodes, with a filter', async () => {
    const singleNode = await corral('logs', 'n1');
    const allNodes = await corral('logs', '--grep', 'ready to serve');
    const missingUnit = await corral('logs', 'n1', '--unit', 'nothing');

    expect(singleNode.stdout).toMatch(/"msg":"starting member"/);
    expect(allNodes.stdout).toMatch(/^n1 {2}.*ready to serve/m);
    expect(allNodes.stdout).toMatch(/^n3 {2}.*ready to serve/m);
    expect(allNodes.stdout).not.toContain('starting member');
    expect([missingUnit.code, missingUnit.stderr]).toEqual([
      1,
      expect.stringMatching(/no log of nothing on n1; units with logs: .*etcd2\.service/),
    ]);
  });

  it('rejects an invalid regular expression in `corral logs --grep`', async () => {
    const { code, stderr } = await corral('logs', '--grep', '(');

    expect(code).toBe(2);
    expect(stderr).toContain('--grep (: Invalid regular expression');
  });

  it('waits for a cluster state or a key with `corral wait`, and times out on a missing key', async () => {
    expect((await corral('wait', '--for', 'ready')).code).toBe(0);
    expect((await corral('wait', 'converged')).code).toBe(0);
    expect((await corral('wait', '--for', 'key/hello')).code).toBe(0);
    const timedOut = await corral('wait', '--for', 'key/never', '--timeout', '200ms');
    const invalid = await corral('wait', '--for', 'luck');

    expect(timedOut.code).toBe(6);
    expect(timedOut.stderr).toMatch(
      /E_TIMEOUT \(6\) {2}timed out after 200ms waiting for "key\/never"; current state: healthy, leader n\d, applied n1:\d+ n2:\d+ n3:\d+\n/,
    );
    expect(invalid.code).toBe(2);
    expect(invalid.stderr).toContain(
      '--for luck: expected ready, leader, converged, key/PATH or unit/UNIT=STATE',
    );
  });

  it('prints the versions of Corral, etcd and Node, and the commit', async () => {
    const { stdout } = await corral('version');

    expect((await corral('--version')).stdout).toBe(stdout);
    expect(stdout).toMatch(/^corral 0\.6\.0 \(etcd 3\.6\.14, etcd2 2\.3\.8, node 2\d\./);
    expect(stdout).toMatch(/, commit [0-9a-f]{12}(-dirty)?\)\n$/);
  });
});

describe('injecting and healing faults', () => {
  it('kills the leader by role and names the new leader', async () => {
    const killed = await corral('fault', 'kill', 'leader');
    const during = await corralJson('status');
    const oldLeader = during.nodes.find(({ state }) => state === 'killed')?.name;
    const faultList = await corral('fault', 'ls');

    expect(killed.stdout).toMatch(
      new RegExp(`^ killed ${oldLeader} \\(leader, term \\d+\\) · n\\d is the leader, term \\d+`),
    );
    expect(killed.stdout).toContain(
      'DEGRADED  2 of 3 central nodes · one more failure loses quorum',
    );
    expect(killed.stdout).toContain('next: corral fault heal --all');
    expect(during.state).toBe('degraded');
    expect(during.leader).not.toBe(oldLeader);
    expect(faultList.stdout).toMatch(
      new RegExp(
        `^ID +FAULT +WHERE +AGE +ENDS +REACHED\\n\\d+ +kill +${oldLeader} +\\d+ s +when healed +all processes of ${oldLeader}\\n$`,
      ),
    );
  });

  it('rejects membership changes without a quorum, and names the killed nodes', async () => {
    // The previous test may already have killed a node.
    const members = (await corralJson('status')).nodes.filter(({ role }) => role === 'central');
    const survivor = members.find(({ state }) => state === 'running')?.name;
    const others = members.filter(({ name }) => name !== survivor);
    for (const { name, state } of others) {
      if (state === 'running') await corral('fault', 'kill', name);
    }

    const rejected = await corral('node', 'add', '--role', 'central');
    const written = await corral('etcdctl', '--timeout', '1s', 'set', '/a', 'b');
    const status = await corral('status');
    const healed = await corral('fault', 'heal', '--all');

    expect(rejected.code).toBe(7);
    const reasons = others.map(({ name }) => `${name} killed \\d+ s ago by fault #\\d+`);
    expect(rejected.stderr).toMatch(
      new RegExp(
        `cannot change the membership: 1 of 3 central nodes reachable \\(${survivor}\\), ${reasons.join(', ')}`,
      ),
    );
    expect(rejected.stderr).toMatch(/fix +corral fault heal \d+ && corral fault heal \d+\n/);
    const [first, second] = others.map(
      ({ name }) => `${name} killed \\d+ s ago by fault #\\d+ \\(fix: corral fault heal \\d+\\)`,
    );
    expect([written.code, written.stdout]).not.toEqual([0, '']);
    // Expect etcdctl's own error, followed by one line from Corral.
    expect(written.stderr).toMatch(
      new RegExp(`^[^]+\ncorral: "default" has no quorum: ${first}, ${second}\n$`),
    );
    expect(status.stdout).toMatch(
      new RegExp(
        `^NO QUORUM {2}1 of 3 central nodes reachable \\(${survivor}\\) · writes are impossible`,
      ),
    );
    expect(status.stdout).toMatch(
      new RegExp(
        `\n {2}${others[0]?.name} {2}killed \\d+ s ago by fault #(\\d+) +fix: corral fault heal \\1\n`,
      ),
    );
    expect(status.stdout).toMatch(/active faults\n {2}#\d+ +kill {2}n\d {2}\d+ s ago\n/);
    expect(healed.stdout).toMatch(/^ healed everything\nHEALTHY/);
    expect((await corral('wait', '--timeout', '20s')).code).toBe(0);
  });

  it('cuts a link in one direction for a limited time', async () => {
    const args = ['fault', 'cut', 'n1:w1', '--for', '10m'];
    const cut = await runInProcess(args, { home, environment, terminal: { live: true } });
    const faultList = await corral('fault', 'ls');
    await corral('fault', 'heal', '--all');

    expect(cut.stdout).toMatch(/^ n1 -> w1 cut\n/);
    expect(cut.stderr, 'a spinner is shown while the cluster settles').toContain(' settling ');
    expect(cut.stdout).toContain('cut:n1>w1');
    expect(faultList.stdout).toMatch(/\n\d+ +cut +n1:w1 +\d+ s +in \d+ s +only the traffic .*\n$/);
  });

  it('injects client faults at the addresses that `corral env` prints', async () => {
    const { stdout } = await corral('env', 'n1');
    const url = /CORRAL_URL=(.*)/.exec(stdout)?.[1] ?? '';
    const fetchStatus = (): Promise<string> =>
      fetch(`${url}/version`).then(
        ({ status }) => String(status),
        (error: unknown) => String((error as Error).cause),
      );

    const refuseResult = await corral('fault', 'refuse', 'client:n1');
    const during = await fetchStatus();
    const cut = await corral('fault', 'cut', 'client', '--for', '10m');
    const healed = await corral('fault', 'heal', 'client');

    expect(refuseResult.stdout).toMatch(
      /^ client -> n1 refused\n reached the host's clients of etcd on n1\nDEGRADED {2}3 of 3 central nodes /,
    );
    expect(during).toContain('ECONNREFUSED');
    expect(cut.stdout).toMatch(/^ client -x- n1,n2,n3,w1\n/);
    expect(healed.stdout).toMatch(/^ healed client\nHEALTHY /);
    expect(await fetchStatus()).toBe('200');
  });

  it.each([
    [['partition', 'client', '/', 'client'], 'client cannot be on both sides of a partition'],
    [
      ['slow', 'client:client', '--delay', '1ms'],
      'client:client: the two ends of a link must be different',
    ],
    [
      ['kill', 'client'],
      'means the applications on this machine, and is only valid in link faults',
    ],
    [['isolate', 'n1', '--published'], '--published needs a link with client at one end'],
    [['reset', 'client:n1', '--published'], 'no port of n1 is published'],
    [['refuse', 'client:n9'], 'No node "n9" in "default".'],
  ])('rejects the invalid fault %j', async (args, message) => {
    const { code, stderr } = await corral('fault', ...args);

    expect(code).toBeGreaterThan(0);
    expect(stderr).toContain(message);
  });

  it('reports that a very short fault has already healed', async () => {
    const cut = await corral('fault', 'partition', 'n1', '/', 'w1', '--one-way', '--for', '1ms');

    expect(cut.stdout).toMatch(/^ n1 -x> w1 · already healed automatically \(--for 1ms\)\n/);
    expect((await corral('fault', 'ls')).stdout).toBe('none\n');
  });

  it('keeps the cluster leaderless under a `no-leader` fault until a central node is healed', async () => {
    const injected = await corral('fault', 'no-leader', '--for', '10m');
    const faultList = await corral('fault', 'ls');
    const healed = await corral('fault', 'heal', 'n2');

    expect(injected.stdout).toMatch(
      /^ cut all links between central nodes · no leader\n reached .*\nNO QUORUM [^]*\n {2}#\d+ +no-leader +all central nodes /,
    );
    expect(faultList.stdout).toMatch(
      /\n\d+ +no-leader +all central nodes +\d+ s +in \d+ s +only the traffic .*\n$/,
    );
    expect(healed.stdout).toMatch(/^ healed n2\nHEALTHY /);
  });

  it('stops and restores the discovery service', async () => {
    const stopped = await corral('fault', 'stop', 'discovery');
    expect(stopped.stdout).toContain('the discovery service is stopped');
    expect((await corral('fault', 'ls')).stdout).toMatch(/\n\d+ +discovery +discovery /);
    await corral('fault', 'heal', '--all');
    expect((await corral('fault', 'ls')).stdout).toBe('none\n');
  });

  it('lists several link faults and heals one of them by ID', async () => {
    const slowed = await corral('fault', 'slow', 'n1:n3', '--delay', '20ms', '--rate', '1mbit');
    const refused = await corral('fault', 'refuse', 'w1:n1', '-o', 'json');
    const reset = await corral('fault', 'reset', 'n1:n2');
    const faultList = await corral('fault', 'ls', '-o', 'json');
    const faults = JSON.parse(faultList.stdout) as {
      readonly id: number;
      readonly spec: unknown;
    }[];
    const healed = await corral('fault', 'heal', String(faults[0]?.id));
    const remaining = await corral('fault', 'ls', '-o', 'json');
    await corral('fault', 'heal', '--all');

    expect(slowed.stdout).toMatch(/^ n1 -> n3 slowed: 20ms, 1mbit\n/);
    expect((JSON.parse(refused.stdout) as Status).nodes[3]?.faults).toEqual(['refuse:w1>n1']);
    expect(reset.stdout).toMatch(/^ n1 -> n2 reset\n reached only the traffic of etcd /);
    expect(faults.map(({ spec }) => spec)).toEqual([
      {
        kind: 'slow',
        links: [{ from: 'n1', to: 'n3' }],
        delayMs: 20,
        jitterMs: 0,
        bytesPerSecond: 125_000,
      },
      { kind: 'refuse', links: [{ from: 'w1', to: 'n1' }] },
    ]);
    expect(healed.stdout).toMatch(new RegExp(`^ healed ${faults[0]?.id}\\n`));
    expect(JSON.parse(remaining.stdout)).toEqual([faults[1]]);
  });

  it('explains why process nodes do not support the `drop` fault', async () => {
    const { code, stderr } = await corral('fault', 'drop', 'n1:n2');

    expect(code).toBe(5);
    expect(stderr).toMatch(/E_FAULT_UNAVAILABLE \(5\)/);
    expect(stderr).toMatch(/fault drop is not available here: .* TCP hides packet loss/);
  });

  it.each([
    ['clock n1', 'clock needs --offset'],
    ['clock n1 --offset -1', '--offset -1: expected a duration in ms, s, m or h'],
    ['clock n1 --offset -999999h', 'the maximum is 87600h'],
    ['disk n1', 'disk needs --delay'],
    ['disk n1 --full --error', 'either --full or --error'],
    ['power-loss n1 --seed x', '--seed x: expected a whole number'],
  ])('rejects the parameters of `%s`', async (command, message) => {
    const { code, stderr } = await corral('fault', ...command.split(' '));

    expect(code).toBe(2);
    expect(stderr).toContain(message);
  });

  it('rejects invalid nodes, links and durations with a hint', async () => {
    const unknownNode = await corral('fault', 'kill', 'node2');
    const similar = await corral('fault', 'kill', 'n02');
    const badLink = await corral('fault', 'slow', 'n1:', '--delay', '10ms');
    const badDuration = await corral('fault', 'pause', 'n1', '--for', 'long');
    const zeroDuration = await corral('fault', 'pause', 'n1', '--for', '0s');
    const emptyGroup = await corral('fault', 'partition', '/', 'n1');
    const noTarget = await corral('fault', 'heal');
    const noSlash = await corral('fault', 'partition', 'n1', 'n2');
    const overlapping = await corral('fault', 'partition', 'n1,n2', '/', 'n2');

    expect(unknownNode.code).toBe(3);
    expect(unknownNode.stderr).toMatch(
      /E_UNKNOWN_NODE \(3\) {2}No node "node2" in "default"\. Did you mean n2\? Nodes: n1 n2 n3 w1/,
    );
    expect(similar.stderr).toContain('Did you mean n2?');
    expect([badLink.code, badDuration.code, emptyGroup.code, noTarget.code]).toEqual([2, 2, 2, 2]);
    expect(badLink.stderr).toContain('n1: is not a link: expected FROM:TO, such as n1:n3');
    expect(zeroDuration.code).toBe(2);
    expect(overlapping.stderr).toContain('n2 cannot be on both sides of a partition');
    expect(zeroDuration.stderr).toContain('--for 0s: the duration must be greater than zero');
    expect(badDuration.stderr).toContain('--for long: expected a duration such as 250ms, 5s or 2m');
    expect(emptyGroup.stderr).toContain('corral fault partition n1 / n2,n3');
    expect([noSlash.code, noSlash.stderr]).toEqual([
      2,
      expect.stringContaining('expected two groups separated by one slash'),
    ]);
    expect(noTarget.stderr).toContain('specify what to heal: a node, a fault ID, or --all');
    const selfLink = await corral('fault', 'refuse', 'n1:n1');
    const noAmount = await corral('fault', 'slow', 'n1:n2');
    const badRate = await corral('fault', 'slow', 'n1:n2', '--rate', 'fast');
    const unknownId = await corral('fault', 'heal', '99');
    expect([selfLink.code, noAmount.code, badRate.code, unknownId.code]).toEqual([2, 2, 2, 2]);
    expect(selfLink.stderr).toContain('n1:n1: the two ends of a link must be different');
    expect(noAmount.stderr).toContain('slow needs at least one of --delay, --jitter and --rate');
    expect(badRate.stderr).toContain('--rate fast: expected a rate such as 64kbit or 1mbit');
    expect(unknownId.stderr).toContain(
      'no active fault has the ID 99; to list the faults: corral fault ls',
    );
    expect((await corralJson('status')).state).toBe('healthy');
  });

  it('adds and removes a worker', async () => {
    const added = await corralJson('node', 'add');
    expect(added.nodes.map((node) => node.name)).toContain('w2');
    const removed = await corralJson('node', 'rm', 'w2');
    expect(removed.nodes.map((node) => node.name)).not.toContain('w2');
    expect((await corral('node', 'add', '--role', 'king')).stderr).toContain(
      '--role king: expected worker or central',
    );
  });
});

describe('cleanup', () => {
  it('leaves nothing behind after `corral down`', async () => {
    const down = await corral('down');

    expect(down.stdout).toMatch(
      /^removed 4 nodes, [\d.]+ MiB in \d+\.\d s; nothing left behind\n$/,
    );
    expect(existsSync(join(home, 'clusters', 'default'))).toBe(false);
    expect((await corral('ls')).stdout).toMatch(/^NAME.*\n$/);
  });

  // The cases in remedies/ cover `--keep-on-failure`.
  it('explains a failed boot and removes the cluster', async () => {
    const file = join(home, 'broken.yaml');
    writeFileSync(
      file,
      `#cloud-config
coreos:
  etcd2:
    peer-cert-file: /none
    peer-key-file: /none
    listen-client-urls: http://$private_ipv4:2379
    advertise-client-urls: http://$private_ipv4:2379
    listen-peer-urls: http://$private_ipv4:2380
`,
    );
    const args = ['--central', '1', '--workers', '0', '--cloud-config', `central=${file}`];

    const { code, stderr } = await corral('up', 'broken', ...args);

    expect(code).toBe(1);
    expect(stderr).toMatch(/E_FAILED \(1\) {2}etcd2 on n1 failed to start/);
    expect(stderr).toMatch(/ {2}\| .*\/none: no such file/);
    expect(existsSync(join(home, 'clusters', 'broken'))).toBe(false);
  });
});
