// Helpers that write small test suites for `corral run` and `corral try`.
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { findFreePort } from '@corral/fault-proxy';
import { onTestFinished } from 'vitest';

export type TryReport = {
  readonly findings: readonly object[];
  readonly survived: readonly object[];
};

const suitePrelude = `import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, mkdtempSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
const { env } = process;
const post = async (url, path, message) => {
  const options = { method: 'POST', headers: { connection: 'close' }, body: JSON.stringify(message) };
  const response = await fetch(url + '/v3/' + path, options);
  assert(response.ok, path + ': ' + response.status);
  return response.json();
};
const until = async (action) => {
  for (;;) {
    try {
      return await action();
    } catch {
      await new Promise((resolve) => setTimeout(resolve, 20));
    }
  }
};
const put = (url, key) => post(url, 'kv/put', { key: btoa(key) });
`;

/** Returns the command that runs the written script. */
export function writeSuite(dir: string, name: string, code: string): readonly string[] {
  const file = join(dir, `${name}.mjs`);
  writeFileSync(file, suitePrelude + code);
  return [process.execPath, file];
}

export async function occupyPort(host: string): Promise<{ port: number; connections: number }> {
  const listener = { port: await findFreePort(), connections: 0 };
  const server = createServer((socket) => {
    listener.connections += 1;
    socket.destroy();
  });
  await once(server.listen({ host, port: listener.port }), 'listening');
  onTestFinished(() => void server.close());
  return listener;
}
