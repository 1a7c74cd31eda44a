import { existsSync, lstatSync, mkdirSync, readFileSync, readdirSync, symlinkSync } from 'node:fs';
import { join, relative } from 'node:path';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { applyPlan } from '../src/apply/apply.js';
import type { ApplyReport } from '../src/apply/apply.js';
import { planCloudConfig } from '../src/apply/plan.js';
import { rootTarget } from '../src/apply/root-target.js';
import { planBody, readBody } from './support/cloud-config.js';
import { put, temporaryFolder, textOf, treeText } from './support/temporary.js';

function apply(root: string, body: string, addresses = {}): Promise<ApplyReport> {
  return applyPlan(planBody(body, addresses), rootTarget({ root }));
}

describe('confinement to the root directory', () => {
  it('rejects the real root of this machine, also through a symlink', () => {
    using folder = temporaryFolder();
    const link = join(folder.path, 'link');
    symlinkSync('/', link);

    for (const root of ['/', link]) {
      expect(() => rootTarget({ root })).toThrow(/the root of this machine/);
    }
  });

  it('stays inside the root if a parent directory is a symlink to the outside', async () => {
    using outside = temporaryFolder();
    using folder = temporaryFolder();
    symlinkSync(outside.path, join(folder.path, 'absolute'));
    symlinkSync(relative(folder.path, outside.path), join(folder.path, 'relative'));

    await apply(folder.path, 'write_files: [{path: /absolute/a}, {path: /relative/b}]\n');

    expect(readdirSync(outside.path)).toEqual([]);
    expect(treeText(folder.path)).toContain('/a 644');
    expect(treeText(folder.path)).toContain('/b 644');
  });

  it('replaces a symlink instead of writing to its target', async () => {
    using outside = temporaryFolder();
    using folder = temporaryFolder();
    put(outside.path, 'secret', 'old\n');
    symlinkSync(join(outside.path, 'secret'), join(folder.path, 'a'));

    await apply(folder.path, 'write_files: [{path: /a, content: new}]\n');

    expect(textOf(outside.path, 'secret')).toBe('old\n');
    expect(textOf(folder.path, 'a')).toBe('new');
  });

  it('resolves the symlink of a masked unit inside the root', async () => {
    using folder = temporaryFolder();
    await apply(folder.path, 'coreos: {units: [{name: a.service, mask: true}]}\n');

    const second = apply(folder.path, 'write_files: [{path: /etc/systemd/system/a.service/x}]\n');

    await second;
    expect(existsSync('/dev/null/x')).toBe(false);
    expect(treeText(folder.path)).toContain('== /dev/null/x 644');
  });

  it.each(['/../../x', '../x', '/a/../../x'])('keeps the path %s inside the root', async (path) => {
    using folder = temporaryFolder();
    const root = join(folder.path, 'inner/root');

    await apply(root, `write_files: [{path: "${path}"}]\n`);

    expect(treeText(folder.path)).toBe('== /inner/root/x 644\n');
  });

  it('creates no link outside the root for a WantedBy= with a path in it', async () => {
    using folder = temporaryFolder();
    const root = join(folder.path, 'root');
    const wanted = `${'../'.repeat(12)}${folder.path}/evil`;

    await apply(
      root,
      'coreos:\n  units:\n    - name: a.service\n      enable: true\n      content: |\n' +
        `        [Install]\n        WantedBy=${wanted} ok.target\n`,
    );

    expect(readdirSync(folder.path)).toEqual(['root']);
    expect(treeText(root)).toContain(
      '== /etc/systemd/system/ok.target.wants/a.service -> /etc/systemd/system/a.service',
    );
  });

  it('does not read passwd through a symlink to the outside', async () => {
    using outside = temporaryFolder();
    using folder = temporaryFolder();
    put(outside.path, 'passwd', 'evil:x:0:0::/:/bin/sh\n');
    mkdirSync(join(folder.path, 'etc'));
    symlinkSync(join(outside.path, 'passwd'), join(folder.path, 'etc/passwd'));

    await apply(folder.path, 'users: [{name: bob}]\n');

    expect(textOf(folder.path, 'etc/passwd')).not.toContain('evil');
  });

  it('fails on a symlink loop', async () => {
    using folder = temporaryFolder();
    symlinkSync('b', join(folder.path, 'a'));
    symlinkSync('a', join(folder.path, 'b'));

    await expect(apply(folder.path, 'write_files: [{path: /a/x}]\n')).rejects.toMatchObject({
      code: 'E_APPLY',
      message: expect.stringContaining('more than 40 symbolic links') as string,
    });
  });

  it('follows symlinks within the root, as in a merged /usr', async () => {
    using folder = temporaryFolder();
    mkdirSync(join(folder.path, 'usr/lib'), { recursive: true });
    symlinkSync('usr/lib', join(folder.path, 'lib'));
    symlinkSync('/run', join(folder.path, 'usr/run'));

    await apply(folder.path, 'write_files: [{path: /lib/a}, {path: /usr/run/b}]\n');

    expect(existsSync(join(folder.path, 'usr/lib/a'))).toBe(true);
    expect(existsSync(join(folder.path, 'run/b'))).toBe(true);
  });
});

describe('write_files', () => {
  it('writes the exact bytes and mode, regardless of the umask', async () => {
    using folder = temporaryFolder();
    const before = process.umask(0o077);

    await apply(
      folder.path,
      'write_files:\n  - {path: /d/a, permissions: 0777, content: !!binary /wCA, owner: root}\n',
    );

    process.umask(before);
    expect(readFileSync(join(folder.path, 'd/a'))).toEqual(Buffer.from([0xff, 0x00, 0x80]));
    expect(lstatSync(join(folder.path, 'd/a')).mode & 0o7777).toBe(0o777);
    expect(lstatSync(join(folder.path, 'd')).mode & 0o7777).toBe(0o755);
  });

  it('reports an owner that does not exist under the root', async () => {
    using folder = temporaryFolder();

    const { problems } = await apply(
      folder.path,
      'write_files: [{path: /a, owner: nobody-here}]\n',
    );

    expect(problems).toEqual([
      '/a: owner nobody-here does not exist under this root; the owner is left unchanged',
    ]);
  });

  it('fails without leaving files behind if a parent is a file or the target is a directory', async () => {
    using folder = temporaryFolder();
    put(folder.path, 'file', 'x');
    put(folder.path, 'folder/x', 'x');
    const before = treeText(folder.path);

    await expect(apply(folder.path, 'write_files: [{path: /file/a}]\n')).rejects.toMatchObject({
      code: 'E_APPLY',
      message: '/file is not a directory',
    });
    await expect(apply(folder.path, 'write_files: [{path: /folder}]\n')).rejects.toThrow(
      /^writing \/folder failed: EISDIR/,
    );
    expect(treeText(folder.path)).toBe(before);
  });

  it('accepts a root that is relative to the working directory', async () => {
    using folder = temporaryFolder();
    const root = `./${relative(process.cwd(), folder.path)}/x/`;

    await apply(root, 'write_files: [{path: /etc/a}]\n');

    expect(treeText(folder.path)).toBe('== /x/etc/a 644\n');
  });
});

describe('masking units', () => {
  it('replaces the unit file with a mask, and unmasks only runtime units', async () => {
    using folder = temporaryFolder();
    put(folder.path, 'etc/systemd/system/a.service', '[Unit]\n');
    put(folder.path, 'run/systemd/system/b.service', '');
    put(folder.path, 'run/systemd/system/c.service', '[Unit]\n');

    const { lines } = await apply(
      folder.path,
      'coreos:\n  units:\n    - {name: a.service, mask: true}\n    - {name: b.service, runtime: true}\n' +
        '    - {name: c.service, runtime: true}\n    - {name: etcd.service, mask: true, runtime: true}\n',
    );

    expect(treeText(folder.path)).toBe(
      '== /etc/systemd/system/a.service -> /dev/null\n== /run/systemd/system/c.service 644\n[Unit]\n',
    );
    expect(lines).toContain(
      '/run/systemd/system/c.service is not null or empty, refusing to unmask',
    );
  });
});

describe('generated files', () => {
  it('replaces the first line with each prefix in update.conf, and appends the other values', async () => {
    using folder = temporaryFolder();
    put(folder.path, 'usr/share/coreos/update.conf', '# c\nSERVERX=1\nGROUP=stable\nGROUP=two');

    await apply(
      folder.path,
      'coreos: {update: {server: http://s/, group: beta, reboot-strategy: reboot}}\n',
    );

    expect(textOf(folder.path, 'etc/coreos/update.conf')).toBe(
      '# c\nSERVER=http://s/\nGROUP=beta\nGROUP=two\nREBOOT_STRATEGY=reboot\n',
    );
  });

  it('creates update.conf from scratch and reports a problem if the root has none', async () => {
    using folder = temporaryFolder();

    const { problems } = await apply(folder.path, 'coreos: {update: {reboot-strategy: off}}\n');

    expect(textOf(folder.path, 'etc/coreos/update.conf')).toBe('REBOOT_STRATEGY=off\n');
    expect(problems).toEqual([
      'found no existing update.conf; creating /etc/coreos/update.conf from scratch',
    ]);
  });

  it('reads update.conf and /etc/environment with a byte order mark and CRLF line endings', async () => {
    using folder = temporaryFolder();
    put(folder.path, 'etc/coreos/update.conf', '\uFEFFGROUP=stable\r\n# mine\r\n');
    put(folder.path, 'etc/environment', '\uFEFFCOREOS_PUBLIC_IPV4=old\r\n');

    await apply(folder.path, 'coreos: {update: {group: beta}}\n', { publicIpv4: '1.2.3.4' });

    expect(textOf(folder.path, 'etc/coreos/update.conf')).toBe('GROUP=beta\n# mine\n');
    expect(textOf(folder.path, 'etc/environment')).toBe('COREOS_PUBLIC_IPV4=1.2.3.4\n');
  });

  it('keeps the other lines of /etc/environment, and does not rewrite it if nothing changes', async () => {
    using folder = temporaryFolder();
    put(folder.path, 'etc/environment', '# a\r\nCOREOS_PRIVATE_IPV4=old\r\nX=1');
    const addresses = { privateIpv4: '10.0.0.1', publicIpv4: '1.2.3.4' };

    await apply(folder.path, '', addresses);
    const { ino } = lstatSync(join(folder.path, 'etc/environment'));
    const { lines } = await apply(folder.path, '', addresses);

    expect(textOf(folder.path, 'etc/environment')).toBe(
      '# a\nCOREOS_PRIVATE_IPV4=10.0.0.1\nX=1\nCOREOS_PUBLIC_IPV4=1.2.3.4\n',
    );
    expect(lstatSync(join(folder.path, 'etc/environment')).ino).toBe(ino);
    expect(lines).toEqual([]);
  });

  it('writes the new hostname to /etc/hosts', async () => {
    using folder = temporaryFolder();

    await apply(folder.path, 'hostname: core-01\nmanage_etc_hosts: localhost\n');

    expect(treeText(folder.path)).toBe(
      '== /etc/hostname 644\ncore-01\n== /etc/hosts 644\n127.0.0.1 core-01\n',
    );
  });
});

describe('units', () => {
  it('reports a unit file that cannot be parsed, and enables the other units', async () => {
    using folder = temporaryFolder();

    const { problems, lines } = await apply(
      folder.path,
      'coreos:\n  units:\n    - {name: a.service, enable: true, content: "[Install"}\n' +
        '    - {name: b.service, enable: true, content: "[Install]\\nAlias=c.service"}\n',
    );

    expect(problems).toEqual([
      'a.service is not enabled: /etc/systemd/system/a.service:1: "[Install" is not a valid [Section] header',
    ]);
    expect(lines).toContain('Enabled unit "b.service"');
    expect(lstatSync(join(folder.path, 'etc/systemd/system/c.service')).isSymbolicLink()).toBe(
      true,
    );
  });
});

it('changes nothing when a plan is applied a second time', async () => {
  const name = fc.constantFrom('a', 'b.service', 'c.network', 'd');
  const group = fc.constantFrom('sudo', 'docker', 'missing');
  const content = fc.constantFrom('', 'x', '[Unit]\nDescription=x\n', 'REBOOT_STRATEGY=off\n');
  const configs = fc.record(
    {
      hostname: name,
      manage_etc_hosts: fc.constant('localhost'),
      ssh_authorized_keys: fc.array(name, { maxLength: 2 }),
      users: fc.array(fc.record({ name, groups: fc.array(group, { maxLength: 2 }) }), {
        maxLength: 2,
      }),
      write_files: fc.array(
        fc.record({
          path: fc.constantFrom(
            '/a',
            '/a/b',
            '/etc/hosts',
            '/etc/environment',
            '/etc/coreos/update.conf',
          ),
          content,
          permissions: fc.constantFrom('0600', '0755'),
        }),
        { maxLength: 3 },
      ),
      coreos: fc.record(
        {
          etcd2: fc.record({ name }),
          update: fc.record({ group: name, reboot_strategy: fc.constantFrom('off', 'reboot') }),
          units: fc.array(
            fc.record({
              name,
              content,
              mask: fc.boolean(),
              enable: fc.boolean(),
              runtime: fc.boolean(),
            }),
            { maxLength: 3 },
          ),
        },
        { requiredKeys: [] },
      ),
    },
    { requiredKeys: [] },
  );
  await fc.assert(
    fc.asyncProperty(configs, async (values) => {
      using folder = temporaryFolder();
      const { config } = readBody(`${JSON.stringify(values)}\n`);
      const onFailure = (): void => undefined;
      const again = async (): Promise<string> => {
        const steps = planCloudConfig(config, { privateIpv4: '10.0.0.1' }, { onFailure });
        await applyPlan(steps, rootTarget({ root: folder.path }), { onFailure });
        return treeText(folder.path);
      };

      const once = await again();

      expect(await again()).toBe(once);
    }),
    { numRuns: 30 },
  );
});
