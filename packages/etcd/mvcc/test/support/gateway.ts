// Starts a real etcd, and converts requests and responses to the format of its JSON gateway.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { poll, systemClock } from '@corral/kit';
import { freePorts } from '@corral/kit/testing';
import { onTestFinished } from 'vitest';

export const etcdPath = '/usr/bin/etcd';

/** Starts etcd with an empty data directory and returns the URL of its gateway. */
export async function startEtcd(): Promise<string> {
  const dir = mkdtempSync(join(tmpdir(), 'corral-mvcc-'));
  const [clientUrl, peerUrl] = (await freePorts(2)).map((port) => `http://127.0.0.1:${port}`);
  const args = ['--data-dir', dir, '--initial-cluster', `default=${peerUrl}`];
  args.push('--listen-client-urls', clientUrl!, '--advertise-client-urls', clientUrl!);
  args.push('--listen-peer-urls', peerUrl!, '--initial-advertise-peer-urls', peerUrl!);
  const child = spawn(etcdPath, args, { stdio: 'ignore', env: {} });
  onTestFinished(async () => {
    const exited = child.exitCode === null ? once(child, 'exit') : undefined;
    child.kill('SIGKILL');
    await exited;
    rmSync(dir, { recursive: true, force: true, maxRetries: 3 });
  });
  await poll(() => post(`${clientUrl}/v3`, 'kv/range', { key: 'YQ==' }).catch(() => undefined), {
    clock: systemClock,
    what: 'etcd to respond',
    timeoutMs: 40_000,
    intervalMaxMs: 100,
  });
  return `${clientUrl}/v3`;
}

/** Returns the response without server-specific fields, or the error message. */
export async function post(url: string, path: string, request: unknown): Promise<unknown> {
  const response = await fetch(`${url}/${path}`, { method: 'POST', body: JSON.stringify(request) });
  const json = (await response.json()) as { error?: string };
  return response.ok ? stripServerFields(json) : (json.error ?? `status ${response.status}`);
}

/**
 * Converts a request to the gateway's JSON. All `number` fields stay numbers, which the gateway
 * requires for enums and accepts for other integers.
 */
export const requestJson = (request: object): unknown => toWire(request, Number);

/** Converts one of the store's responses to the form that the gateway would return. */
export const responseJson = (response: object): unknown =>
  stripServerFields(toWire(response, String));

function toWire(value: unknown, encodeInteger: (number: number) => unknown): unknown {
  if (typeof value === 'string') return Buffer.from(value, 'latin1').toString('base64');
  if (typeof value === 'bigint') return String(value);
  if (typeof value === 'number') return encodeInteger(value);
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value.map((item) => toWire(item, encodeInteger));
  const fields = Object.entries(value).filter(([, field]) => !isZero(field));
  return Object.fromEntries(
    fields.map(([name, field]) => [
      name.replace(/[A-Z]/gu, (letter) => `_${letter.toLowerCase()}`),
      toWire(field, encodeInteger),
    ]),
  );
}

/** Passes each result of a streaming call to `onResult` until it returns 'done'. */
export async function readStream(
  url: string,
  request: object,
  onResult: (result: { events?: unknown[] }) => 'more' | 'done',
): Promise<void> {
  const body = JSON.stringify(requestJson(request));
  const response = await fetch(url, { method: 'POST', body });
  let text = '';
  for await (const chunk of response.body!) {
    text += Buffer.from(chunk as Uint8Array).toString('latin1');
    const lines = text.split('\n');
    text = lines.pop() ?? '';
    for (const line of lines) {
      const { result } = JSON.parse(line) as { result: { events?: unknown[] } };
      // Returning from the loop cancels the stream.
      if (onResult(result) === 'done') return;
    }
  }
}

/** Removes member IDs, terms and empty headers, which do not depend on the store. */
function stripServerFields(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(stripServerFields);
  if (typeof value !== 'object' || value === null) return value;
  const fields = Object.entries(value).flatMap(([name, field]): [string, unknown][] => {
    if (name !== 'header') return [[name, stripServerFields(field)]];
    const { revision } = field as { revision?: string };
    return revision === undefined ? [] : [[name, { revision }]];
  });
  return Object.fromEntries(fields);
}

function isZero(value: unknown): boolean {
  if (Array.isArray(value)) return value.length === 0;
  return value === undefined || value === false || value === '' || value === 0 || value === 0n;
}
