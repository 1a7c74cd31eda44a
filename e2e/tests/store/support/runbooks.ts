// The tests that runbooks.test.ts and runbooks.nightly.test.ts run on different runtimes.
import { copyFileSync, mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ClusterStatus, RuntimeKind } from '@corral/cluster';
import { useNodeImage } from '@corral/cluster/testing';
import { findTool } from '@corral/kit';
import { allowsUserNamespaces, createTestAuthority } from '@corral/kit/testing';
import { describe, expect, it, vi } from 'vitest';
import type { TestContext } from 'vitest';
import { DefaultCluster } from '../../../support/default-cluster.js';
import { canBoot } from '../../../support/each-runtime.js';
import { collectEvidence, expectStatusToMatch, fetchMemberId } from './runbook-evidence.js';

type Step = { readonly script: string; readonly state: string };

const page = readFileSync(join(import.meta.dirname, '../../../../docs/guides/runbooks.md'), 'utf8');
const pollOptions = { timeout: 45_000, interval: 1_000 };

export function describeRunbooks(runtime: RuntimeKind): void {
  // Two clusters of containers at once would slow down the other tests.
  const options = { concurrent: runtime === 'process', timeout: 900_000 };

  describe.runIf(canBoot(runtime))(`the runbooks on ${runtime} nodes`, options, () => {
    useNodeImage(runtime);

    it('replaces a failed member, and promotes a proxy', async (context) => {
      const { cluster, before } = await bootWithData(runtime, context);

      const replaced = await runSteps(cluster, 'Replace a failed member');
      expect(listNewMembers(before, replaced)).toEqual(['n2']);
      expect(await cluster.corral('exec', 'n2', '--', 'etcdctl', '--no-sync', 'ls')).toContain(
        '/old',
      );

      const promoted = await runSteps(cluster, 'Promote a proxy');
      expect(listNewMembers(replaced, promoted)).toEqual(['w1']);
      expect(promoted.nodes[3]).toMatchObject({
        name: 'w1',
        role: 'worker',
        observedRole: 'central',
      });

      await expectClusterToWork(cluster, { members: ['n1', 'n2', 'n3', 'w1'], changed: 'w1' });
    });

    it('recovers from lost quorum, and moves to TLS', async (context) => {
      const { cluster, before } = await bootWithData(runtime, context);

      const recovered = await runSteps(cluster, 'Recover from lost quorum');
      expect(listNewMembers(before, recovered)).toEqual(['n2', 'n3']);

      writeCertificate(cluster, recovered);
      const secured = await runSteps(cluster, 'Move to TLS');
      expect(listNewMembers(recovered, secured)).toEqual([]);
      expect(secured.nodes.flatMap(({ peerUrls }) => peerUrls)).toEqual(
        secured.nodes.slice(0, 3).map(({ address }) => `https://${address}:2380`),
      );

      await expectClusterToWork(cluster, { members: ['n1', 'n2', 'n3'], changed: 'n2', tls: true });
    });
  });
}

async function bootWithData(
  runtime: RuntimeKind,
  { skip, onTestFinished }: TestContext,
): Promise<{ readonly cluster: DefaultCluster; readonly before: ClusterStatus }> {
  if (runtime === 'process') {
    skip(!allowsUserNamespaces('runbooks on process nodes'), 'needs user namespaces');
    skip(findTool('curl', undefined) === undefined, 'needs curl');
  }
  const cluster = await DefaultCluster.up(runtime);
  onTestFinished(() => cluster[Symbol.asyncDispose]());
  await cluster.corral('etcdctl', 'set', '/old', 'v2 data');
  await cluster.corral('etcdctl', 'put', 'old3', 'v3 data');
  return { cluster, before: await cluster.status() };
}

/** Replaces the page's `openssl` command, whose options differ between versions. */
function writeCertificate({ home }: DefaultCluster, { nodes }: ClusterStatus): void {
  const authority = createTestAuthority(home);
  const hosts = ['127.0.0.1', ...nodes.slice(0, 3).map(({ address }) => address)];
  const { cert, key } = authority.issue('etcd', { san: hosts.map((host) => `IP:${host}`).join() });
  mkdirSync(join(home, 'tls'));
  for (const [name, file] of Object.entries({ ca: authority.cert, cert, key }))
    copyFileSync(file, join(home, 'tls', `${name}.pem`));
}

/** Returns the status after the last step. */
async function runSteps(cluster: DefaultCluster, heading: string): Promise<ClusterStatus> {
  for (const { script, state } of readSteps(heading)) {
    const command = script.split('\n').at(-1);
    const { code, stderr } = await cluster.run(['bash', '-ec', script]);
    // The page's `retry` repeats an error 30 times.
    expect(code, [command, ...new Set(stderr.split('\n'))].join('\n')).toBe(0);
    await waitForTrueStatus(cluster, state).catch((error: unknown) => {
      throw new Error(`wrong status after: ${command}`, { cause: error });
    });
  }
  return cluster.status();
}

/** A step ends with a comment that names a state. Each gets its own shell, so it repeats the functions. */
function readSteps(heading: string): readonly Step[] {
  const block = readLastBlock(heading);
  const functions = /^.*^\}\n/ms.exec(block)?.[0] ?? '';
  const commands = block.slice(functions.length);
  const stepPattern = /(.*?) +# (healthy|degraded|no-quorum)[^\n]*\n/gs;
  expect(commands.replace(stepPattern, ''), 'commands after the last step').toBe('');
  return [...commands.matchAll(stepPattern)].map(([, lines = '', state = '']) => ({
    script: readLastBlock('Shell functions') + functions + lines,
    state,
  }));
}

function readLastBlock(heading: string): string {
  const section = page.split(/^## /m).find((text) => text.startsWith(`${heading}\n`)) ?? '';
  const block = [...section.matchAll(/```sh\n(.*?)```/gs)].at(-1)?.[1];
  if (block === undefined)
    throw new Error(`docs/guides/runbooks.md has no commands under "${heading}"`);
  return block;
}

/** Polls, because an election may still be in progress. */
function waitForTrueStatus(cluster: DefaultCluster, state: string): Promise<ClusterStatus> {
  return vi.waitFor(async () => {
    const status = await cluster.status();
    expect(status.state).toBe(state);
    await expectStatusToMatch(status, await collectEvidence(cluster, status.nodes));
    return status;
  }, pollOptions);
}

function listNewMembers(before: ClusterStatus, after: ClusterStatus): readonly string[] {
  const oldIds = before.nodes.map(({ memberId }) => memberId);
  return after.nodes.filter(({ memberId }) => !oldIds.includes(memberId)).map(({ name }) => name);
}

async function expectClusterToWork(
  cluster: DefaultCluster,
  options: { readonly members: readonly string[]; readonly changed: string; readonly tls?: true },
): Promise<void> {
  const { members, changed, tls } = options;
  const [v2Flags, v3Flags, nodeFlags] = tls
    ? [['--ca-file=tls/ca.pem'], ['--cacert=tls/ca.pem'], ['--ca-file=/etc/ssl/etcd/ca.pem']]
    : [[], [], []];
  const etcdctlOn = (node: string, ...args: readonly string[]): string[] => [
    'exec',
    node,
    '--',
    'etcdctl',
    '--no-sync',
    ...nodeFlags,
    ...args,
  ];

  // Restart first, which clears /run, so that the other checks cannot depend on a temporary drop-in.
  await cluster.corral('stop');
  await cluster.corral('start');
  const { nodes } = await waitForTrueStatus(cluster, 'healthy');

  const endpoints = /^export ETCDCTL_ENDPOINTS=(.*)$/m.exec(await cluster.corral('env'))?.[1] ?? '';
  const memberNodes = nodes.filter(({ name }) => members.includes(name));
  expect(await Promise.all(endpoints.split(',').map(fetchMemberId))).toEqual(
    memberNodes.map(({ memberId }) => memberId),
  );
  expect(await cluster.corral(...etcdctlOn('w2', 'get', '/old'))).toBe('v2 data\n');

  // The isolated member still has its own data, but misses a write that the others accept.
  await cluster.corral('fault', 'isolate', changed);
  // A client that may choose any member could send the write to the isolated one.
  const other = members.find((name) => name !== changed) ?? '';
  await cluster.corral(...etcdctlOn(other, 'set', '/new', 'value'));
  const localKeys = await cluster.corral(...etcdctlOn(changed, 'ls'));
  expect(localKeys).toContain('/old');
  expect(localKeys).not.toContain('/new');
  await cluster.corral('fault', 'heal', '--all');
  await waitForTrueStatus(cluster, 'healthy');
  expect(await cluster.corral(...etcdctlOn(changed, 'get', '--quorum', '/new'))).toBe('value\n');

  const killReport = await cluster.corral('fault', 'kill', 'leader');
  const failedOver = await waitForTrueStatus(cluster, 'degraded');
  expect(failedOver.nodes.filter(({ state }) => state === 'killed')).toMatchObject([
    { name: /killed (\w+) \(leader/.exec(killReport)?.[1] },
  ]);
  expect(await cluster.corral('etcdctl', ...v2Flags, 'get', '/old')).toBe('v2 data\n');
  expect(await cluster.corral('etcdctl', ...v3Flags, 'get', 'old3')).toBe('old3\nv3 data\n');
}
