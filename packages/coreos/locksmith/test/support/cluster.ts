// An in-process cluster of three members. All of them serve clients, so some requests go to followers.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { EtcdClient } from '@corral/etcd-client';
import { randomPrng, silentLogger, systemClock } from '@corral/kit';
import { freePorts } from '@corral/kit/testing';
import { readConfig, startMember } from '@corral/kv-raft';
import type { RunningMember } from '@corral/kv-raft';
import { afterAll, beforeAll, beforeEach } from 'vitest';

export type TestCluster = {
  readonly urls: readonly string[];
  readonly client: EtcdClient;
  /** Reads a key's value with a quorum read. */
  readonly readValue: (key: string) => Promise<string | undefined>;
};

/** Longer than any test may take, so that no result depends on how fast the members respond. */
export const timeoutMs = 3_600_000;

export const lockRoot = '/coreos.com/updateengine/rebootlock';
/** The key of the lock for machines without a group. */
export const lockKey = `${lockRoot}/semaphore`;

/** Shares one cluster among all tests in a file, and deletes the locks before each test. */
export function useCluster(): () => TestCluster {
  let dir: string;
  let members: readonly RunningMember[] = [];
  let cluster: TestCluster;
  beforeAll(async () => {
    dir = mkdtempSync(join(tmpdir(), 'corral-locksmith-'));
    const ports = await freePorts(3);
    members = await Promise.all(ports.map((_, i) => startClusterMember(dir, ports, i)));
    const urls = members.map(({ clientUrls }) => clientUrls[0] ?? '');
    const client = new EtcdClient({ endpoints: urls, timeoutMs });
    const readValue: TestCluster['readValue'] = async (key) =>
      (await client.keys.get(key, { quorum: true })).node.value;
    cluster = { urls, client, readValue };
  });
  beforeEach(async () => {
    await cluster.client.keys.delete(lockRoot, { recursive: true }).catch(() => undefined);
  });
  afterAll(async () => {
    cluster.client.close();
    await Promise.all(members.map((member) => member.stop({ graceMs: 0 })));
    rmSync(dir, { recursive: true, force: true, maxRetries: 3 });
  });
  return () => cluster;
}

async function startClusterMember(
  dir: string,
  ports: readonly number[],
  memberIndex: number,
): Promise<RunningMember> {
  const peerUrls = ports.map((port) => `http://127.0.0.1:${port}`);
  const peerUrl = peerUrls[memberIndex] ?? '';
  const args = [
    '--name',
    `m${memberIndex}`,
    '--data-dir',
    join(dir, String(memberIndex)),
    '--listen-client-urls',
    'http://127.0.0.1:0',
    '--advertise-client-urls',
    'http://127.0.0.1:0',
    '--listen-peer-urls',
    peerUrl,
    '--initial-advertise-peer-urls',
    peerUrl,
    '--initial-cluster',
    peerUrls.map((url, i) => `m${i}=${url}`).join(','),
  ];
  const result = readConfig(args, {});
  if (result.kind === 'exit') throw new Error(result.stderr);
  const started = await startMember({
    config: result.config,
    clock: systemClock,
    prng: randomPrng(),
    logger: silentLogger,
    setLogLevel: () => undefined,
    dialMap: (host) => host,
    trusted: () => [],
    pid: process.pid,
    commandLine: [],
    onFatal: (error) => {
      throw error;
    },
    onRemoved: () => undefined,
  });
  if (started.kind !== 'member') throw new Error('a member started as a proxy');
  return started;
}
