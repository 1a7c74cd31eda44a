import { Readable } from 'node:stream';
import type { Engine } from '@corral/images/engine';
import { extract, pack } from '@corral/images/tar';
import { expect, it } from 'vitest';
import { withImageExports } from '../../../../src/nodes/docker/images/partial-export.js';

const image = { name: 'app:1', id: 'sha256:1', diffIds: ['base', 'lib', 'base'] };

/** Exports in the format of Docker 20.10, where a repeated layer is a symlink and the manifest comes last. */
function createEngine(layers = ['a/layer.tar', 'b/layer.tar', 'c/layer.tar']) {
  let exportCount = 0;
  const dial = (_request: unknown, respond: (error: null, archive: Readable) => void): void => {
    exportCount += 1;
    const archive = pack();
    archive.entry({ name: 'a/', type: 'directory' });
    archive.entry({ name: 'a/layer.tar' }, 'base');
    archive.entry({ name: 'b/layer.tar' }, 'lib'.repeat(500_000));
    archive.entry({ name: 'c/layer.tar', type: 'symlink', linkname: '../a/layer.tar' });
    archive.entry({ name: 'config.json' }, '{}');
    archive.entry({ name: 'manifest.json' }, JSON.stringify([{ Layers: layers }]));
    archive.finalize();
    respond(null, Readable.from(archive, { objectMode: false }));
  };
  const engine = { docker: { modem: { dial } } } as unknown as Engine;
  return { engine, countExports: () => exportCount };
}

async function listFiles(archive: Readable): Promise<string> {
  const names: string[] = [];
  for await (const entry of archive.pipe(extract())) {
    if (entry.header.type === 'file') names.push(entry.header.name.replace(/[/.].*/, ''));
    entry.resume();
  }
  return names.join(' ');
}

it('omits the layers that each receiver has, unless a higher layer has the same content', async () => {
  const { engine, countExports } = createEngine();

  const files = await withImageExports(engine, undefined, (send) =>
    Promise.all([1, 2, 3].map((count) => send(image, count, listFiles))),
  );

  expect(files).toEqual(['a b config manifest', 'a config manifest', 'config manifest']);
  expect(countExports()).toBe(1);
});

it('sends the whole image if the manifest does not match its layers', async () => {
  const { engine } = createEngine(['b/layer.tar']);

  const files = await withImageExports(engine, undefined, (send) => send(image, 2, listFiles));

  expect(files).toBe('a b config manifest');
});

it('exports each build of one name', async () => {
  const { engine, countExports } = createEngine();

  await withImageExports(engine, undefined, async (send) => {
    for (const id of ['old', 'new', 'old']) await send({ ...image, id }, 1, listFiles);
  });

  expect(countExports()).toBe(2);
});
