import { randomBytes } from 'node:crypto';
import { Readable } from 'node:stream';
import { extract, pack } from '@corral/images/tar';
import { expect, it } from 'vitest';
import { planMigration } from '../../../../src/nodes/docker/archive/migration-plan.js';
import { terminateArchive, pickEntries } from '../../../../src/nodes/docker/archive/tar.js';

it('groups the changed files into archives that exclude mounted volumes', () => {
  const changed = ['/etc', '/etc/own', '/etc/hosts', '/etc/resolv.conf', '/usr/bin/own', '/run/x'];
  const changedInVar = [
    '/var',
    '/var/lib',
    '/var/lib/docker',
    '/var/lib/own',
    '/var/lib/own/a',
    '/var/x',
  ];
  const changes = [
    ...[...changed, ...changedInVar].map((Path) => ({ Path, Kind: 1 })),
    ...['/etc/gone', '/usr/gone'].map((Path) => ({ Path, Kind: 2 })),
  ];

  expect(planMigration(changes, ['/var/lib/docker', '/usr/lib/corral/dev'])).toEqual({
    deleted: ['/etc/gone'],
    shadowed: new Set(['/etc/hosts']),
    directories: [
      ['/var/lib', new Map([['/var/lib/own', new Set(['/var/lib/own', '/var/lib/own/a'])]])],
      [
        '/var',
        new Map([
          ['/var/lib', new Set(['/var/lib'])],
          ['/var/x', new Set(['/var/x'])],
        ]),
      ],
      [
        '/',
        new Map([
          ['/etc', new Set(['/etc', '/etc/own'])],
          ['/var', new Set(['/var'])],
        ]),
      ],
    ],
  });
});

it('copies the selected entries unchanged from an archive that arrives in chunks', async () => {
  const longName = `${'subdir/'.repeat(40)}ü`;
  const largeContent = randomBytes(70_000);
  const archive = pack();
  archive.entry({ name: 'subdir/', type: 'directory', mode: 0o1777 });
  archive.entry({ name: 'other' }, randomBytes(513));
  archive.entry(
    { name: longName, uid: 7, mtime: new Date(5000), pax: { 'SCHILY.xattr.a': 'b' } },
    largeContent,
  );
  archive.entry({ name: `${longName}-not` }, 'no');
  archive.entry({ name: 'link', type: 'link', linkname: longName });
  archive.entry({ name: 'trailing' }, 'no');
  archive.finalize();
  const chunks: Buffer[] = [];
  for await (const chunk of archive) chunks.push(chunk as Buffer);
  const bytes = Buffer.concat(chunks);
  let bytesRead = 0;
  async function* readInChunks(): AsyncGenerator<Buffer, void> {
    for (; bytesRead < bytes.length; bytesRead += 777)
      yield await Promise.resolve(bytes.subarray(bytesRead, bytesRead + 777));
  }

  const picked = Readable.from(
    terminateArchive(pickEntries(readInChunks(), new Set(['subdir', longName, 'link']))),
  );
  const entries: unknown[] = [];
  for await (const entry of picked.pipe(extract())) {
    const content: Buffer[] = [];
    for await (const chunk of entry as AsyncIterable<Buffer>) content.push(chunk);
    const { name, uid, mode, pax, linkname } = entry.header;
    entries.push([
      name,
      uid,
      mode,
      (pax as Record<string, string> | null)?.['SCHILY.xattr.a'],
      linkname,
      Buffer.concat(content).equals(largeContent),
    ]);
  }

  expect(entries).toEqual([
    ['subdir/', 0, 0o1777, undefined, null, false],
    [longName, 7, 0o644, 'b', null, true],
    ['link', 0, 0o644, undefined, longName, false],
  ]);
  expect(bytesRead).toBeLessThan(bytes.length - 1024);
});

it('rejects a truncated archive', async () => {
  const readTruncated = async (): Promise<void> => {
    const truncated = (async function* (): AsyncGenerator<Buffer, void> {
      yield await Promise.resolve(Buffer.alloc(100, 1));
    })();
    for await (const chunk of pickEntries(truncated, new Set(['a']))) expect(chunk).toBeDefined();
  };

  await expect(readTruncated()).rejects.toThrow('the archive is truncated');
});
