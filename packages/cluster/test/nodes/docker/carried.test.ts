// Tests which files migrate to another image, and how they are picked from archives.
import { randomBytes } from 'node:crypto';
import { Readable } from 'node:stream';
import { extract, pack } from '@corral/images/tar';
import { expect, it } from 'vitest';
import { carriedOf } from '../../../src/nodes/docker/archive/carried.js';
import { archiveOf, pickEntries } from '../../../src/nodes/docker/archive/tar.js';

it('groups the changed files into archives that contain no volume', () => {
  const changed = ['/etc', '/etc/own', '/etc/hosts', '/etc/resolv.conf', '/usr/bin/own', '/run/x'];
  const inVar = ['/var', '/var/lib', '/var/lib/docker', '/var/lib/own', '/var/lib/own/a', '/var/x'];
  const changes = [
    ...[...changed, ...inVar].map((Path) => ({ Path, Kind: 1 })),
    ...['/etc/gone', '/usr/gone'].map((Path) => ({ Path, Kind: 2 })),
  ];

  expect(carriedOf(changes, ['/var/lib/docker', '/usr/lib/corral/dev'])).toEqual({
    deleted: ['/etc/gone'],
    covered: new Set(['/etc/hosts']),
    folders: [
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
  const long = `${'folder/'.repeat(40)}ü`;
  const large = randomBytes(70_000);
  const archive = pack();
  archive.entry({ name: 'folder/', type: 'directory', mode: 0o1777 });
  archive.entry({ name: 'other' }, randomBytes(513));
  archive.entry(
    { name: long, uid: 7, mtime: new Date(5000), pax: { 'SCHILY.xattr.a': 'b' } },
    large,
  );
  archive.entry({ name: `${long}-not` }, 'no');
  archive.entry({ name: 'link', type: 'link', linkname: long });
  archive.entry({ name: 'behind' }, 'no');
  archive.finalize();
  const whole: Buffer[] = [];
  for await (const piece of archive) whole.push(piece as Buffer);
  const bytes = Buffer.concat(whole);
  let read = 0;
  async function* pieces(): AsyncGenerator<Buffer, void> {
    for (; read < bytes.length; read += 777)
      yield await Promise.resolve(bytes.subarray(read, read + 777));
  }

  const picked = Readable.from(archiveOf(pickEntries(pieces(), new Set(['folder', long, 'link']))));
  const seen: unknown[] = [];
  for await (const entry of picked.pipe(extract())) {
    const content: Buffer[] = [];
    for await (const piece of entry as AsyncIterable<Buffer>) content.push(piece);
    const { name, uid, mode, pax, linkname } = entry.header;
    seen.push([
      name,
      uid,
      mode,
      (pax as Record<string, string> | null)?.['SCHILY.xattr.a'],
      linkname,
      Buffer.concat(content).equals(large),
    ]);
  }

  expect(seen).toEqual([
    ['folder/', 0, 0o1777, undefined, null, false],
    [long, 7, 0o644, 'b', null, true],
    ['link', 0, 0o644, undefined, long, false],
  ]);
  expect(read).toBeLessThan(bytes.length - 1024);
});

it('rejects a truncated archive', async () => {
  const cut = async (): Promise<void> => {
    const nothing = (async function* (): AsyncGenerator<Buffer, void> {
      yield await Promise.resolve(Buffer.alloc(100, 1));
    })();
    for await (const piece of pickEntries(nothing, new Set(['a']))) expect(piece).toBeDefined();
  };

  await expect(cut()).rejects.toThrow('the archive is truncated');
});
