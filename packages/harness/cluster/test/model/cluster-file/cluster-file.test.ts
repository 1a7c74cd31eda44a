import { mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { fileToSpec } from '../../../src/model/cluster-file/file-spec.js';
import { buildSchema } from '../../../src/model/cluster-file/keys.js';
import { readClusterFile } from '../../../src/model/cluster-file/read.js';
import { bootTestCluster } from '../../../src/testing/test-cluster.js';

function writeClusterFile(contents: string | Buffer) {
  const dir = realpathSync(mkdtempSync(join(tmpdir(), 'corral-file-')));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  const path = join(dir, 'corral.yaml');
  writeFileSync(path, contents);
  return { dir, path };
}

it('ships a JSON Schema that equals the table of keys', () => {
  const path = join(import.meta.dirname, '../../../../../../docs/corral.schema.json');

  expect(JSON.parse(readFileSync(path, 'utf8'))).toEqual(buildSchema());
});

it('resolves paths against the file, and lets other fields override it', async () => {
  const { dir, path } = writeClusterFile('mount: .:/app\npublish: [80]\nset: { a: 3.10, b: 1 }');

  const spec = fileToSpec(await readClusterFile(path), { publish: ['81'], set: { b: 2 } });

  expect(spec).toMatchObject({
    workers: 2,
    mount: [`${dir}:/app`],
    publish: ['81'],
    set: { a: '3.10', b: 2 },
  });
});

it('reads a file that Windows saved, with an empty key', async () => {
  const { path } = writeClusterFile(Buffer.from('\uFEFFworkers: 4\r\nmount:\r\n', 'utf16le'));

  expect(fileToSpec(await readClusterFile(path))).toMatchObject({ workers: 4, mount: undefined });
});

it("plans a fixture's cluster from its file", async () => {
  const { path } = writeClusterFile('runtime: process\ncentral: 0');

  await expect(bootTestCluster({ config: path }, {})).rejects.toThrow(`${path}:2:10`);
});
