// Keeps the code in the guides to testing a service equal to that of their examples, which the nightly tests run.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';

const exampleFiles = ['corral.yaml', 'worker.yaml', 'postgres.ts', 'patroni.test.ts'];

function readUnindented(path: string): string {
  return readFileSync(join(import.meta.dirname, '../..', path), 'utf8').replace(/^ +/gm, '');
}

it('the guide to testing a service quotes its example', () => {
  const example = exampleFiles.map((name) => readUnindented(`examples/patroni/${name}`)).join('');
  const guide = readUnindented('docs/guides/write-a-service-test.md');
  const blocks = guide.match(/(?<=```(ts|yaml)\n)[^]*?(?=```)/g) ?? [];
  expect(blocks.length).toBeGreaterThan(0);
  expect(blocks.filter((block) => !example.includes(block))).toEqual([]);
});

it("the guide to checking a service quotes the shop's client", () => {
  expect(readUnindented('docs/guides/check-your-service.md')).toContain(
    readUnindented('examples/shop/client.py'),
  );
});
