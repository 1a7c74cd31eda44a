import { spawnSync } from 'node:child_process';
import { existsSync, lstatSync, mkdirSync, readFileSync, readdirSync, symlinkSync } from 'node:fs';
import { join, relative } from 'node:path';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { applyPlan } from '../../src/apply/apply.js';
import type { ApplyReport } from '../../src/apply/apply.js';
import { planCloudConfig } from '../../src/apply/plan.js';
import { rootTarget } from '../../src/apply/root-target.js';
import { planBody, parseBody } from '../support/cloud-config.js';
import { writeFileIn, temporaryDir, readFileIn, dumpTree } from '../support/temporary-dir.js';

function apply(root: string, body: string, addresses = {}): Promise<ApplyReport> {
  return applyPlan(planBody(body, addresses), rootTarget({ root }));
}

describe('confinement to the root directory', () => {
  it("refuses to use this machine's real root, even through a symlink", () => {
    using dir = temporaryDir();
    const link = join(dir.path, 'link');
    symlinkSync('/', link);

    for (const root of ['/', link]) {
      expect(() => rootTarget({ root })).toThrow(/the root of this machine/);
    }
  });

  it('stays inside the root if a parent directory is a symlink to the outside', async () => {
    using outside = temporaryDir();
    using dir = temporaryDir();
    symlinkSync(outside.path, join(dir.path, 'absolute'));
    symlinkSync(relative(dir.path, outside.path), join(dir.path, 'relative'));

    await apply(dir.path, 'write_files: [{path: /absolute/a}, {path: /relative/b}]\n');

    expect(readdirSync(outside.path)).toEqual([]);
    expect(dumpTree(dir.path)).toContain('/a 644');
    expect(dumpTree(dir.path)).toContain('/b 644');
  });

  it('replaces a symlink instead of writing to its target', async () => {
    using outside = temporaryDir();
    using dir = temporaryDir();
    writeFileIn(outside.path, 'secret', 'old\n');
    symlinkSync(join(outside.path, 'secret'), join(dir.path, 'a'));

    await apply(dir.path, 'write_files: [{path: /a, content: new}]\n');

    expect(readFileIn(outside.path, 'secret')).toBe('old\n');
    expect(readFileIn(dir.path, 'a')).toBe('new');
  });

  it("resolves a masked unit's link to /dev/null inside the root", async () => {
    using dir = temporaryDir();
    await apply(dir.path, 'coreos: {units: [{name: a.service, mask: true}]}\n');

    const second = apply(dir.path, 'write_files: [{path: /etc/systemd/system/a.service/x}]\n');

    await second;
    expect(existsSync('/dev/null/x')).toBe(false);
    expect(dumpTree(dir.path)).toContain('== /dev/null/x 644');
  });

  it.each(['/../../x', '../x', '/a/../../x'])('keeps the path %s inside the root', async (path) => {
    using dir = temporaryDir();
    const root = join(dir.path, 'inner/root');

    await apply(root, `write_files: [{path: "${path}"}]\n`);

    expect(dumpTree(dir.path)).toBe('== /inner/root/x 644\n');
  });

  it('creates no link outside the root for a WantedBy= with a path in it', async () => {
    using dir = temporaryDir();
    const root = join(dir.path, 'root');
    const escapingTarget = `${'../'.repeat(12)}${dir.path}/evil`;

    await apply(
      root,
      'coreos:\n  units:\n    - name: a.service\n      enable: true\n      content: |\n' +
        `        [Install]\n        WantedBy=${escapingTarget} ok.target\n`,
    );

    expect(readdirSync(dir.path)).toEqual(['root']);
    expect(dumpTree(root)).toContain(
      '== /etc/systemd/system/ok.target.wants/a.service -> /etc/systemd/system/a.service',
    );
  });

  it('does not read passwd through a symlink to the outside', async () => {
    using outside = temporaryDir();
    using dir = temporaryDir();
    writeFileIn(outside.path, 'passwd', 'evil:x:0:0::/:/bin/sh\n');
    mkdirSync(join(dir.path, 'etc'));
    symlinkSync(join(outside.path, 'passwd'), join(dir.path, 'etc/passwd'));

    await apply(dir.path, 'users: [{name: bob}]\n');

    expect(readFileIn(dir.path, 'etc/passwd')).not.toContain('evil');
  });

  it('fails on a symlink loop', async () => {
    using dir = temporaryDir();
    symlinkSync('b', join(dir.path, 'a'));
    symlinkSync('a', join(dir.path, 'b'));

    await expect(apply(dir.path, 'write_files: [{path: /a/x}]\n')).rejects.toMatchObject({
      code: 'E_APPLY',
      message: expect.stringContaining('more than 40 symbolic links') as string,
    });
  });

  it('follows symlinks that stay within the root, such as /lib to usr/lib', async () => {
    using dir = temporaryDir();
    mkdirSync(join(dir.path, 'usr/lib'), { recursive: true });
    symlinkSync('usr/lib', join(dir.path, 'lib'));
    symlinkSync('/run', join(dir.path, 'usr/run'));

    await apply(dir.path, 'write_files: [{path: /lib/a}, {path: /usr/run/b}]\n');

    expect(existsSync(join(dir.path, 'usr/lib/a'))).toBe(true);
    expect(existsSync(join(dir.path, 'run/b'))).toBe(true);
  });
});

describe('write_files', () => {
  it('writes the exact bytes and mode, regardless of the umask', async () => {
    using dir = temporaryDir();
    const previousUmask = process.umask(0o077);

    await apply(
      dir.path,
      'write_files:\n  - {path: /d/a, permissions: 0777, content: !!binary /wCA, owner: root}\n',
    );

    process.umask(previousUmask);
    expect(readFileSync(join(dir.path, 'd/a'))).toEqual(Buffer.from([0xff, 0x00, 0x80]));
    expect(lstatSync(join(dir.path, 'd/a')).mode & 0o7777).toBe(0o777);
    expect(lstatSync(join(dir.path, 'd')).mode & 0o7777).toBe(0o755);
  });

  it('corrects the mode of a file whose content is up to date', async () => {
    using dir = temporaryDir();
    writeFileIn(dir.path, 'a', 'x');

    await apply(dir.path, 'write_files: [{path: /a, content: x, permissions: "0600"}]\n');

    expect(dumpTree(dir.path)).toBe('== /a 600\nx');
  });

  it('reports an owner that does not exist under the root', async () => {
    using dir = temporaryDir();

    const { problems } = await apply(dir.path, 'write_files: [{path: /a, owner: nobody-here}]\n');

    expect(problems).toEqual([
      '/a: owner nobody-here does not exist under this root; the owner is left unchanged',
    ]);
  });

  it('leaves no files behind when a path cannot be written as a file', async () => {
    using dir = temporaryDir();
    writeFileIn(dir.path, 'file', 'x');
    writeFileIn(dir.path, 'folder/x', 'x');
    const treeBefore = dumpTree(dir.path);

    await expect(apply(dir.path, 'write_files: [{path: /file/a}]\n')).rejects.toMatchObject({
      code: 'E_APPLY',
      message: '/file is not a directory',
    });
    await expect(apply(dir.path, 'write_files: [{path: /folder}]\n')).rejects.toThrow(
      /^writing \/folder failed: EISDIR/,
    );
    expect(dumpTree(dir.path)).toBe(treeBefore);
  });

  it('accepts a root that is relative to the working directory', async () => {
    using dir = temporaryDir();
    const root = `./${relative(process.cwd(), dir.path)}/x/`;

    await apply(root, 'write_files: [{path: /etc/a}]\n');

    expect(dumpTree(dir.path)).toBe('== /x/etc/a 644\n');
  });
});

describe('masking units', () => {
  it('does not delete a directory that has the name of the unit', async () => {
    using dir = temporaryDir();
    writeFileIn(dir.path, 'etc/systemd/system/a.service.d/mine.conf', '[Unit]\n');

    await expect(
      apply(dir.path, 'coreos: {units: [{name: a.service.d, mask: true}]}\n'),
    ).rejects.toThrow('/etc/systemd/system/a.service.d is a directory');
    expect(dumpTree(dir.path)).toContain('a.service.d/mine.conf');
  });

  it.for([
    { kind: 'a null device', command: 'mknod a.service c 1 3', result: 'done' },
    { kind: 'a FIFO', command: 'mkfifo a.service', result: 'refused' },
  ])('returns $result for unmasking $kind', async ({ kind, command, result }, { skip }) => {
    using dir = temporaryDir();
    const { status } = spawnSync(command, { cwd: dir.path, shell: true });
    skip(status !== 0, `unmasking ${kind} is not tested here: "${command}" failed`);

    expect(await rootTarget({ root: dir.path }).unmask('/a.service')).toBe(result);
  });

  it("replaces a masked unit's file with a link, and unmasks only runtime units", async () => {
    using dir = temporaryDir();
    writeFileIn(dir.path, 'etc/systemd/system/a.service', '[Unit]\n');
    writeFileIn(dir.path, 'run/systemd/system/b.service', '');
    writeFileIn(dir.path, 'run/systemd/system/c.service', '[Unit]\n');

    const { lines } = await apply(
      dir.path,
      'coreos:\n  units:\n    - {name: a.service, mask: true}\n    - {name: b.service, runtime: true}\n' +
        '    - {name: c.service, runtime: true}\n    - {name: etcd.service, mask: true, runtime: true}\n',
    );

    expect(dumpTree(dir.path)).toBe(
      '== /etc/systemd/system/a.service -> /dev/null\n== /run/systemd/system/c.service 644\n[Unit]\n',
    );
    expect(lines).toContain(
      '/run/systemd/system/c.service is not null or empty, refusing to unmask',
    );
  });
});

describe('generated files', () => {
  it('updates matching lines in update.conf, and appends new settings', async () => {
    using dir = temporaryDir();
    writeFileIn(
      dir.path,
      'usr/share/coreos/update.conf',
      '# c\nSERVERX=1\nGROUP=stable\nGROUP=two',
    );

    await apply(
      dir.path,
      'coreos: {update: {server: http://s/, group: beta, reboot-strategy: reboot}}\n',
    );

    expect(readFileIn(dir.path, 'etc/coreos/update.conf')).toBe(
      '# c\nSERVER=http://s/\nGROUP=beta\nGROUP=two\nREBOOT_STRATEGY=reboot\n',
    );
  });

  it('keeps the blank lines of an existing update.conf, and reports no problem', async () => {
    using dir = temporaryDir();
    writeFileIn(dir.path, 'etc/coreos/update.conf', '\nGROUP=stable\n\n');

    const { problems } = await apply(dir.path, 'coreos: {update: {group: beta}}\n');

    expect(readFileIn(dir.path, 'etc/coreos/update.conf')).toBe('\nGROUP=beta\n\n');
    expect(problems).toEqual([]);
  });

  it('creates update.conf and reports a problem if none exists', async () => {
    using dir = temporaryDir();

    const { problems } = await apply(dir.path, 'coreos: {update: {reboot-strategy: off}}\n');

    expect(readFileIn(dir.path, 'etc/coreos/update.conf')).toBe('REBOOT_STRATEGY=off\n');
    expect(problems).toEqual([
      'found no existing update.conf; creating /etc/coreos/update.conf from scratch',
    ]);
  });

  it('reads update.conf and /etc/environment with a byte order mark and CRLF line endings', async () => {
    using dir = temporaryDir();
    writeFileIn(dir.path, 'etc/coreos/update.conf', '\uFEFFGROUP=stable\r\n# mine\r\n');
    writeFileIn(dir.path, 'etc/environment', '\uFEFFCOREOS_PUBLIC_IPV4=old\r\n');

    await apply(dir.path, 'coreos: {update: {group: beta}}\n', { publicIpv4: '1.2.3.4' });

    expect(readFileIn(dir.path, 'etc/coreos/update.conf')).toBe('GROUP=beta\n# mine\n');
    expect(readFileIn(dir.path, 'etc/environment')).toBe('COREOS_PUBLIC_IPV4=1.2.3.4\n');
  });

  it('updates only the addresses in /etc/environment, and only if they changed', async () => {
    using dir = temporaryDir();
    writeFileIn(dir.path, 'etc/environment', '# a\r\nCOREOS_PRIVATE_IPV4=old\r\nX=1');
    const addresses = { privateIpv4: '10.0.0.1', publicIpv4: '1.2.3.4' };

    await apply(dir.path, '', addresses);
    const { ino } = lstatSync(join(dir.path, 'etc/environment'));
    const { lines } = await apply(dir.path, '', addresses);

    expect(readFileIn(dir.path, 'etc/environment')).toBe(
      '# a\nCOREOS_PRIVATE_IPV4=10.0.0.1\nX=1\nCOREOS_PUBLIC_IPV4=1.2.3.4\n',
    );
    expect(lstatSync(join(dir.path, 'etc/environment')).ino).toBe(ino);
    expect(lines).toEqual([]);
  });

  it('names the step that cannot read its file', async () => {
    using dir = temporaryDir();
    mkdirSync(join(dir.path, 'etc/environment'), { recursive: true });

    await expect(apply(dir.path, '', { publicIpv4: '1.2.3.4' })).rejects.toThrow(
      /environment.* failed: EISDIR/,
    );
  });

  it('writes the new hostname to /etc/hosts', async () => {
    using dir = temporaryDir();

    await apply(dir.path, 'hostname: core-01\nmanage_etc_hosts: localhost\n');

    expect(dumpTree(dir.path)).toBe(
      '== /etc/hostname 644\ncore-01\n== /etc/hosts 644\n127.0.0.1 core-01\n',
    );
  });
});

describe('units', () => {
  it('reports a unit file that cannot be parsed, and enables the other units', async () => {
    using dir = temporaryDir();

    const { problems, lines } = await apply(
      dir.path,
      'coreos:\n  units:\n    - {name: a.service, enable: true, content: "[Install"}\n' +
        '    - {name: b.service, enable: true, content: "[Install]\\nAlias=c.service"}\n',
    );

    expect(problems).toEqual([
      'a.service is not enabled: /etc/systemd/system/a.service:1: "[Install" is not a valid [Section] header',
    ]);
    expect(lines).toContain('Enabled unit "b.service"');
    expect(lstatSync(join(dir.path, 'etc/systemd/system/c.service')).isSymbolicLink()).toBe(true);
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
    fc.property(configs, async (values) => {
      using dir = temporaryDir();
      const { config } = parseBody(`${JSON.stringify(values)}\n`);
      const onFailure = (): void => undefined;
      const applyAndDump = async (): Promise<string> => {
        const steps = planCloudConfig(config, { privateIpv4: '10.0.0.1' }, { onFailure });
        await applyPlan(steps, rootTarget({ root: dir.path }), { onFailure });
        return dumpTree(dir.path);
      };

      const firstTree = await applyAndDump();

      expect(await applyAndDump()).toBe(firstTree);
    }),
    { numRuns: 30 },
  );
});
