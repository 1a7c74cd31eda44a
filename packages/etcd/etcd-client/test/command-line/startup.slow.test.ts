// Guards the startup time of etcdctl without measuring time: checks what a plain request loads.
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';

const launcher = join(import.meta.dirname, '../../../../../dist/programs/etcdctl/start.cjs');
const slowModules = ['child_process', 'crypto', 'dns', 'http2', 'https', 'tls', 'zlib'];
const probe = `const vm = require('node:vm');
let isCached = false;
vm.Script = class extends vm.Script {
  constructor(...args) {
    super(...args);
    isCached = this.cachedDataRejected === false;
  }
};
process.on('exit', () => process.stderr.write(JSON.stringify({ isCached, modules: process.moduleLoadList })));
`;

it.each([
  ['3', 'put a b'],
  ['3', 'get a'],
  ['2', 'set a b'],
  ['2', 'get a'],
])('v%s %s runs from the code cache and loads no slow module', async (api, line) => {
  const dir = mkdtempSync(join(tmpdir(), 'corral-startup-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  writeFileSync(join(dir, 'probe.cjs'), probe);
  const body = { header: {}, members: [], action: 'get', node: { key: '/a', value: 'b' } };
  const server = createServer((_, response) => response.end(JSON.stringify(body)));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  const { port } = server.address() as AddressInfo;
  const env = { ETCDCTL_API: api, ETCDCTL_ENDPOINTS: `http://127.0.0.1:${port}` };
  const args = ['--require', join(dir, 'probe.cjs'), launcher, ...line.split(' ')];

  const { stderr } = await promisify(execFile)(process.execPath, args, { env });

  const { isCached, modules } = JSON.parse(stderr) as { isCached: boolean; modules: string[] };
  expect(isCached).toBe(true);
  expect(modules).toContain('NativeModule http');
  expect(slowModules.filter((name) => modules.includes(`NativeModule ${name}`))).toEqual([]);
});
