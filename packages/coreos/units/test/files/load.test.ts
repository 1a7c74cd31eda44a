import { lstatSync, mkdirSync, readlinkSync, readdirSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { enableUnit } from '../../src/files/enable.js';
import { loadUnit } from '../../src/files/load.js';
import { resolveInRoot } from '../../src/files/root-paths.js';
import { createTestNode } from '../test-node.js';

function loadValues(root: string, name: string, key: string): readonly string[] | string {
  const loaded = loadUnit(root, name);
  return loaded.kind === 'loaded' ? loaded.unit.names('Service', key) : loaded.kind;
}

describe('loadUnit', () => {
  it('uses the first directory in the search path that has the unit', async () => {
    await using node = createTestNode();
    node.writeFile('usr/lib/systemd/system/a.service', '[Service]\nx=usr\n');
    node.writeFile('run/systemd/system/a.service', '[Service]\nx=run\n');

    const before = loadValues(node.path, 'a.service', 'x');
    node.writeFile('etc/systemd/system/a.service', '[Service]\nx=etc\n');

    expect([before, loadValues(node.path, 'a.service', 'x')]).toEqual([['run'], ['etc']]);
  });

  it('applies drop-ins in file name order, and lets /etc override one of the same name', async () => {
    await using node = createTestNode();
    node.writeFile('usr/lib/systemd/system/a.service', '[Service]\nx=0\n');
    node.writeFile('run/systemd/system/a.service.d/20.conf', '[Service]\nx=20run\n');
    node.writeFile('usr/lib/systemd/system/a.service.d/30.conf', '[Service]\nx=30usr\n');
    node.writeFile('etc/systemd/system/a.service.d/30.conf', '[Service]\nx=30etc\n');
    node.writeFile('etc/systemd/system/a.service.d/10.conf', '[Service]\nx=10\n');
    node.writeFile('etc/systemd/system/a.service.d/40.txt', '[Service]\nx=no\n');

    expect(loadValues(node.path, 'a.service', 'x')).toEqual(['0', '10', '20run', '30etc']);
  });

  it('loads an instance from its template, and applies the drop-ins of both', async () => {
    await using node = createTestNode();
    node.writeUnit('a@.service', '[Service]\nx=t\n');
    node.writeUnit('a@.service.d/1.conf', '[Service]\nx=d\n');
    node.writeUnit('a@1.service.d/2.conf', '[Service]\nx=i\n');

    expect(loadValues(node.path, 'a@1.service', 'x')).toEqual(['t', 'd', 'i']);
  });

  it('treats a link to /dev/null or an empty file as a mask', async () => {
    await using node = createTestNode();
    node.writeUnit('a.service', '');
    symlinkSync('/dev/null', join(node.path, 'etc/systemd/system/b.service'));

    expect([
      loadValues(node.path, 'a.service', 'x'),
      loadValues(node.path, 'b.service', 'x'),
    ]).toEqual(['masked', 'masked']);
  });

  it.each(['../../../secret.service', '..', '', 'a/b.service'])(
    'returns not-found for the invalid name %j',
    async (name) => {
      await using node = createTestNode();
      node.writeFile('secret.service', '[Service]\nx=1\n');
      node.writeUnit('a/b.service', '[Service]\nx=1\n');

      expect(loadUnit(node.path, name).kind).toBe('not-found');
    },
  );

  it('resolves absolute links inside the root, never on the host', async () => {
    await using node = createTestNode();
    node.writeFile('usr/lib/systemd/system/a.service', '[Service]\nx=1\n');
    mkdirSync(join(node.path, 'etc/systemd/system'), { recursive: true });
    const link = (name: string, to: string): void =>
      symlinkSync(to, join(node.path, 'etc/systemd/system', name));
    link('alias.service', '/usr/lib/systemd/system/a.service');
    link('out.service', '/etc/hostname');

    expect(loadValues(node.path, 'alias.service', 'x')).toEqual(['1']);
    expect(loadValues(node.path, 'out.service', 'x')).toBe('not-found');
  });
});

describe('resolving a path inside a root', () => {
  it.each([
    ['/a/b', '/a/b'],
    ['../../a', '/a'],
    ['/up/x', '/x'],
    ['/abs/x', '/etc/x'],
    ['/abs', '/etc'],
    ['/far/x', '/x'],
  ])('resolves %s to %s', async (path, expected) => {
    await using node = createTestNode();
    symlinkSync('../../..', join(node.path, 'up'));
    symlinkSync('/etc', join(node.path, 'abs'));
    symlinkSync('/../../', join(node.path, 'far'));

    expect(resolveInRoot(node.path, path)).toBe(join(node.path, expected));
  });

  it('does not follow a final link when followLast is false', async () => {
    await using node = createTestNode();
    symlinkSync('/etc', join(node.path, 'abs'));

    expect(resolveInRoot(node.path, '/abs', { followLast: false })).toBe(join(node.path, 'abs'));
  });
});

describe('enableUnit', () => {
  it('links a template under its DefaultInstance=, and not at all without one', async () => {
    await using node = createTestNode();
    node.writeUnit('a@.service', '[Install]\nWantedBy=%p.target\nDefaultInstance=x\n');
    node.writeUnit('b@.service', '[Install]\nWantedBy=b.target\n');

    const results = ['a@.service', 'b@.service', 'b@1.service'].map((name) =>
      enableUnit(node.path, name, { runtime: false }),
    );

    expect(results).toMatchObject([
      { links: ['/etc/systemd/system/a.target.wants/a@x.service'] },
      { links: [] },
      { links: ['/etc/systemd/system/b.target.wants/b@1.service'] },
    ]);
  });

  it('creates the links that [Install] specifies, including those of the Also= units', async () => {
    await using node = createTestNode();
    node.writeUnit(
      'a.service',
      '[Install]\nWantedBy=x.target y.target\nAlias=b.service\nAlso=c.service\n',
    );
    node.writeFile(
      'usr/lib/systemd/system/c.service',
      '[Install]\nRequiredBy=x.target\nAlso=a.service\n',
    );

    const result = enableUnit(node.path, 'a.service', { runtime: true });

    const dir = '/run/systemd/system';
    const target = '/etc/systemd/system/a.service';
    expect(result).toEqual({
      kind: 'enabled',
      links: [
        `${dir}/x.target.wants/a.service`,
        `${dir}/y.target.wants/a.service`,
        `${dir}/b.service`,
        `${dir}/x.target.requires/c.service`,
      ],
      made: [
        { link: `${dir}/x.target.wants/a.service`, target },
        { link: `${dir}/y.target.wants/a.service`, target },
        { link: `${dir}/b.service`, target },
        {
          link: `${dir}/x.target.requires/c.service`,
          target: '/usr/lib/systemd/system/c.service',
        },
      ],
    });
    expect(readlinkSync(join(node.path, dir, 'x.target.requires/c.service'))).toBe(
      '/usr/lib/systemd/system/c.service',
    );
  });

  it('replaces existing links', async () => {
    await using node = createTestNode();
    node.writeUnit('a.service', '[Install]\nWantedBy=x.target\n');
    mkdirSync(join(node.path, 'etc/systemd/system/x.target.wants'));
    symlinkSync('/old', join(node.path, 'etc/systemd/system/x.target.wants/a.service'));

    enableUnit(node.path, 'a.service', { runtime: false });

    expect(readlinkSync(join(node.path, 'etc/systemd/system/x.target.wants/a.service'))).toBe(
      '/etc/systemd/system/a.service',
    );
  });

  it('creates no link for a name with path traversal', async () => {
    await using node = createTestNode();
    node.writeUnit('a.service', '[Install]\nWantedBy=../../../../evil\nAlias=../x\n');

    expect(enableUnit(node.path, 'a.service', { runtime: false })).toEqual({
      kind: 'enabled',
      links: [],
      made: [],
    });
    expect(readdirSync(node.path).sort()).toEqual(['etc', 'logs']);
  });

  it('returns the reason for skipping a masked or missing unit', async () => {
    await using node = createTestNode();
    node.writeUnit('m.service', '');

    expect(enableUnit(node.path, 'm.service', { runtime: false })).toMatchObject({
      reason: 'm.service is masked',
    });
    expect(enableUnit(node.path, 'n.service', { runtime: false })).toMatchObject({
      reason: 'unit n.service not found',
    });
    expect(lstatSync(join(node.path, 'etc/systemd/system')).isDirectory()).toBe(true);
  });
});
