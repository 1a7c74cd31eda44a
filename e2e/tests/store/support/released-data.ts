// Extracts the data that earlier releases stored, and runs the current programs on it.
import { execFile, execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { poll, systemClock } from '@corral/kit';
import { freePorts } from '@corral/kit/testing';
import { onTestFinished } from 'vitest';

export const repoRoot = join(import.meta.dirname, '../../../..');
export const corpusDir = join(repoRoot, 'e2e/corpus/released');

export function extractReleasedData(release: string, name: string): string {
  const dir = mkdtempSync(join(tmpdir(), 'corral-stored-'));
  onTestFinished(() => rmSync(dir, { recursive: true, force: true }));
  execFileSync('tar', ['-xzf', join(corpusDir, `${release}.tar.gz`), '-C', dir, name]);
  return join(dir, name);
}

export function readRecordedText(release: string, name: string): string {
  const archive = join(corpusDir, 'responses', `${release}.tar.gz`);
  return execFileSync('tar', ['-xzOf', archive, `${release}-${name}.json`], { encoding: 'utf8' });
}

export function readRecordedResponse(release: string, name: string): unknown {
  return parseWithoutTtl(readRecordedText(release, name));
}

/**
 * Drops the `ttl` fields, because the remaining TTL shrinks over time. Expiration times are stable,
 * so they are kept.
 */
export function parseWithoutTtl(text: string): unknown {
  return JSON.parse(text, (key, value: unknown) => (key === 'ttl' ? undefined : value));
}

export async function fetchText(url: string, credentials?: string): Promise<string> {
  const headers = credentials === undefined ? {} : { authorization: `Basic ${btoa(credentials)}` };
  return (await fetch(url, { headers })).text();
}

export async function etcdctl(url: string, ...args: string[]): Promise<string> {
  const bin = join(repoRoot, 'dist/bin/etcdctl');
  const env = { ...process.env, ETCDCTL_API: '3', ETCDCTL_ENDPOINTS: url };
  return (await promisify(execFile)(bin, args, { env })).stdout;
}

/** Boots process nodes from a copy of `file`, with free ports in place of 23791 to 23793. */
export async function bootClusterFile(file: string, ...flags: string[]) {
  const root = realpathSync(mkdtempSync(join(tmpdir(), 'corral-stored-')));
  onTestFinished(() => rmSync(root, { recursive: true, force: true }));
  const [dir, home] = [join(root, 'project'), join(root, 'home')];
  cpSync(join(corpusDir, '24f4c606-cluster-files'), dir, { recursive: true });
  const ports = await freePorts(3);
  const path = join(dir, file);
  const text = readFileSync(path, 'utf8');
  writeFileSync(
    path,
    text.replace(/2379\d/g, (port) => String(ports[Number(port) - 23_791])),
  );
  const corral = (...args: string[]) =>
    promisify(execFile)(join(repoRoot, 'dist/bin/corral'), args, {
      env: { ...process.env, CORRAL_HOME: home },
    });
  const { stdout } = await corral('up', '--config', path, '-o', 'json', ...flags);
  const { name } = JSON.parse(stdout) as { readonly name: string };
  onTestFinished(async () => {
    await corral('down', name);
  });
  const plan: unknown = JSON.parse(readFileSync(join(home, 'clusters', name, 'plan.json'), 'utf8'));
  return { plan, dir, ports };
}

/**
 * Returns a function that runs `corral` in a released cluster's CORRAL_HOME. The cluster is removed
 * when the test finishes.
 */
export async function createCorralRunner(
  home: string,
  name: string,
  cwd?: string,
): Promise<(...args: string[]) => Promise<string>> {
  const plan = readFileSync(join(home, 'clusters', name, 'plan.json'), 'utf8');
  const { number, discoveryPort } = JSON.parse(plan) as Record<'number' | 'discoveryPort', number>;
  await lockAddresses(number);
  // Another test's cluster may have drawn the same addresses.
  await once((await listenWhenFree(`127.${number}.0.1`, 2380)).close(), 'close');
  await once((await listenWhenFree('127.0.0.1', discoveryPort)).close(), 'close');
  const env = { ...process.env, CORRAL_HOME: home };
  const corral = async (...args: string[]): Promise<string> => {
    const bin = join(repoRoot, 'dist/bin/corral');
    return (await promisify(execFile)(bin, args, { env, cwd })).stdout;
  };
  onTestFinished(async () => {
    await corral('down', name, '--if-exists');
  });
  return corral;
}

/**
 * Takes a host-wide lock on the addresses of a cluster from an earlier release, by listening on an
 * address in its range. The addresses are fixed, so only one test run at a time can use the cluster.
 */
async function lockAddresses(clusterNumber: number): Promise<void> {
  const lockServer = await listenWhenFree(`127.${clusterNumber}.0.200`, 2379);
  onTestFinished(() => void lockServer.close());
}

function listenWhenFree(host: string, port: number) {
  return poll(
    async () => {
      const server = createServer((socket) => socket.destroy());
      server.listen({ host, port });
      return once(server, 'listening').then(
        () => server,
        () => undefined,
      );
    },
    { clock: systemClock, what: "the released cluster's addresses to be free", timeoutMs: 100_000 },
  );
}
