import { mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { bootTestCluster } from '../../../src/testing/test-cluster.js';
import { resolvePartialSpec } from '../../../src/client/resolve-spec.js';
import { buildSchema } from './schema.js';

function writeClusterFile(contents: string | Buffer) {
  const dir = realpathSync(mkdtempSync(join(tmpdir(), 'corral-file-')));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  const path = join(dir, 'corral.yaml');
  writeFileSync(path, contents);
  return { dir, path };
}

it('ships a JSON Schema that equals the table of options', () => {
  const path = join(import.meta.dirname, '../../../../../../docs/corral.schema.json');
  if (process.env['UPDATE_GOLDENS'] === '1') writeFileSync(path, JSON.stringify(buildSchema()));

  expect(JSON.parse(readFileSync(path, 'utf8'))).toEqual(buildSchema());
});

it('limits the node counts in the JSON Schema', () => {
  expect(buildSchema()).toMatchObject({
    properties: { workers: { minimum: 0, maximum: 140 }, central: { minimum: 1 } },
  });
});

it('resolves paths against the file, and lets other fields override it', async () => {
  const { dir, path } = writeClusterFile('mount: .:/app\npublish: [80]\nset: { a: 3.10, b: 1 }');

  const { spec } = await resolvePartialSpec('fixture', {
    config: path,
    publish: ['81'],
    set: { b: 2 },
  });

  expect(spec).toMatchObject({
    workers: 2,
    mount: [`${dir}:/app`],
    publish: ['81'],
    set: { a: '3.10', b: 2 },
  });
});

it('reads a file that Windows saved, with an empty key', async () => {
  const { path } = writeClusterFile(Buffer.from('\uFEFFworkers: 4\r\nmount:\r\n', 'utf16le'));

  const { spec } = await resolvePartialSpec('fixture', { config: path });

  expect([spec.workers, spec.mount]).toEqual([4, undefined]);
});

it("plans a fixture's cluster from its file", async () => {
  const { path } = writeClusterFile('runtime: process\ncentral: 0');

  await expect(bootTestCluster({ config: path }, {})).rejects.toThrow(`${path}:2:10`);
});
