import {
  chmodSync,
  chownSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { applyPlan } from '../../src/apply/apply.js';
import { findSshKeyProblem } from '../../src/check/advice/ssh-key.js';
import { rootTarget } from '../../src/apply/root-target.js';
import { limits } from '../../src/read/limits.js';
import { planBody } from '../support/cloud-config.js';
import { writeFileIn, temporaryDir, readFileIn } from '../support/temporary-dir.js';

async function apply(root: string, body: string, sshKeyName?: string): Promise<readonly string[]> {
  const target = rootTarget({ root, ...(sshKeyName === undefined ? {} : { sshKeyName }) });
  return (await applyPlan(planBody(body), target)).lines;
}

function findEntry(root: string, path: string, name: string): string | undefined {
  const lines = readFileIn(root, path).split('\n');
  return lines.find((line) => line.startsWith(`${name}:`));
}

describe('creating a user', () => {
  it('adds the user to passwd, shadow and group, and creates a home directory', async () => {
    using dir = temporaryDir();

    const lines = await apply(
      dir.path,
      'users: [{name: bob, passwd: $6$x, gecos: Bob B, groups: [sudo, docker], shell: /bin/sh}]\n',
    );

    expect(lines).toContain("Creating user 'bob'");
    expect(findEntry(dir.path, 'etc/passwd', 'bob')).toBe(
      'bob:x:1000:1000:Bob B:/home/bob:/bin/sh',
    );
    expect(findEntry(dir.path, 'etc/shadow', 'bob')).toBe('bob:$6$x:15887:0:99999:7:::');
    expect(findEntry(dir.path, 'etc/group', 'bob')).toBe('bob:x:1000:');
    expect(findEntry(dir.path, 'etc/group', 'sudo')).toBe('sudo:x:150:core,bob');
    expect(findEntry(dir.path, 'etc/group', 'docker')).toBe('docker:x:233:core,bob');
    expect(findEntry(dir.path, 'etc/passwd', 'core')).toBe('core:x:500:500::/home/core:/bin/bash');
    expect(lstatSync(join(dir.path, 'home/bob')).isDirectory()).toBe(true);
    expect(lstatSync(join(dir.path, 'etc/shadow')).mode & 0o777).toBe(0o600);
  });

  it('creates a system user with a primary group and no home directory', async () => {
    using dir = temporaryDir();

    await apply(
      dir.path,
      'users: [{name: d, system: yes, no-create-home: on, primary-group: wheel, homedir: /var/../d}]\n',
    );

    expect(findEntry(dir.path, 'etc/passwd', 'd')).toBe('d:x:100:10::/d:/bin/bash');
    expect(findEntry(dir.path, 'etc/shadow', 'd')).toMatch(/^d:\*:/);
    expect(() => lstatSync(join(dir.path, 'd'))).toThrow(/ENOENT/);
  });

  it.each([
    ['', 'deploy'],
    ['deployer', 'deployer,deploy'],
    ['core,deploy', 'core,deploy'],
  ])('adds deploy to a group with the members %j, which gives %j', async (before, after) => {
    using dir = temporaryDir();
    writeFileIn(dir.path, 'etc/group', `docker:x:233:${before}\n`);

    await apply(dir.path, 'users: [{name: deploy, groups: [docker]}]\n');

    expect(findEntry(dir.path, 'etc/group', 'docker')).toBe(`docker:x:233:${after}`);
  });

  it("keeps the ID and members of an existing group that has the user's name", async () => {
    using dir = temporaryDir();

    await apply(dir.path, 'users: [{name: docker}]\n');

    expect(findEntry(dir.path, 'etc/group', 'docker')).toBe('docker:x:233:core');
    expect(findEntry(dir.path, 'etc/passwd', 'docker')).toMatch(/^docker:x:1000:233:/);
  });

  it('uses the lowest ID that no user or group has', async () => {
    using dir = temporaryDir();
    writeFileIn(dir.path, 'etc/passwd', 'ann:x:1000:100::/home/ann:/bin/sh\n');
    writeFileIn(dir.path, 'etc/group', 'a:x:1001:\nb:x:1002:\n');

    await apply(dir.path, 'users: [{name: bob}]\n');

    expect(findEntry(dir.path, 'etc/passwd', 'bob')).toMatch(/^bob:x:1003:1003:/);
  });

  it.each([
    ['etc/passwd', 'ann:x:7:7::/:/bin/sh\n', 'bob:x:1000:1000::/home/bob:/bin/bash\n'],
    ['etc/shadow', 'ann:$6$x:1:0:::::\n', 'bob:*:15887:0:99999:7:::\n'],
  ])('only appends one line to %s', async (path, oldText, addedLine) => {
    using dir = temporaryDir();
    writeFileIn(dir.path, path, oldText);

    await apply(dir.path, 'users: [{name: bob}]\n');

    expect(readFileIn(dir.path, path)).toBe(oldText + addedLine);
  });

  it.each([
    ['a directory', (path: string) => mkdirSync(path), 'EISDIR'],
    [
      'too large',
      (path: string) => {
        writeFileSync(path, '');
        truncateSync(path, limits.unpackedBytes + 1);
      },
      '/etc/passwd: larger than',
    ],
  ])('changes nothing if passwd is %s', async (_label, create, message) => {
    using dir = temporaryDir();
    mkdirSync(join(dir.path, 'etc'));
    create(join(dir.path, 'etc/passwd'));

    await expect(apply(dir.path, 'users: [{name: bob}]\n')).rejects.toThrow(message);
    expect(readdirSync(join(dir.path, 'etc'))).toEqual(['passwd']);
  });

  it('rejects / as a home directory to create', async () => {
    using dir = temporaryDir();

    await expect(apply(dir.path, 'users: [{name: bob, homedir: /}]\n')).rejects.toThrow(
      '/ is not a file path',
    );
  });

  it('ignores an empty group name', async () => {
    using dir = temporaryDir();
    writeFileIn(dir.path, 'etc/group', '');

    await apply(dir.path, 'users: [{name: bob, groups: [""]}]\n');

    expect(readFileIn(dir.path, 'etc/group')).toBe('bob:x:1000:\n');
  });

  it('puts a user with no-user-group into group 100', async () => {
    using dir = temporaryDir();

    await apply(dir.path, 'users: [{name: bob, no-user-group: true}]\n');

    expect(findEntry(dir.path, 'etc/passwd', 'bob')).toMatch(/^bob:x:1000:100:/);
    expect(findEntry(dir.path, 'etc/group', 'bob')).toBeUndefined();
  });

  it('sets the modes that login and sshd need, regardless of the umask', async () => {
    const previousUmask = process.umask(0o077);
    onTestFinished(() => void process.umask(previousUmask));
    using dir = temporaryDir();

    await apply(dir.path, 'users: [{name: bob, homedir: /b, ssh-authorized-keys: [k]}]\n');

    const paths = ['etc/passwd', 'etc/group', 'b', 'b/.ssh', 'b/.ssh/authorized_keys.d'];
    const modes = paths.map((path) => lstatSync(join(dir.path, path)).mode & 0o777);
    expect(modes).toEqual([0o644, 0o644, 0o755, 0o700, 0o700]);
  });

  it.each([
    ['{name: b, groups: [nope]}', "line 2: Failed creating user 'b': group 'nope' does not exist"],
    ['{name: "a:0"}', "line 2: Failed creating user 'a:0': invalid user name 'a:0'"],
    ['{name: ../b}', "line 2: Failed creating user '../b': invalid user name '../b'"],
    [
      '{name: b, gecos: "x:0:0"}',
      'line 2: Failed creating user \'b\': invalid gecos: it contains ":" or a line break',
    ],
    [
      '{name: b, passwd: "x\\nroot::"}',
      'line 2: Failed creating user \'b\': invalid passwd: it contains ":" or a line break',
    ],
  ])('rejects the user %s', async (user, message) => {
    using dir = temporaryDir();

    await expect(apply(dir.path, `users: [${user}]\n`)).rejects.toMatchObject({
      code: 'E_APPLY',
      message,
    });
  });
});

describe('updating an existing user', () => {
  it('sets the password and SSH keys, and ignores the other fields', async () => {
    using dir = temporaryDir();

    const lines = await apply(
      dir.path,
      'users: [{name: core, passwd: HASH, shell: /bin/no, ssh-authorized-keys: [k1, " k2 "]}]\n',
    );

    expect(lines).toContain("User 'core' exists, ignoring creation-time fields");
    expect(findEntry(dir.path, 'etc/shadow', 'core')).toMatch(/^core:HASH:/);
    expect(readFileIn(dir.path, 'home/core/.ssh/authorized_keys')).toBe('k1\nk2\n');
  });

  it.each([
    ['no password', '{name: deploy}'],
    ['an empty password', '{name: deploy, passwd: ""}'],
    ['only SSH keys', '{name: deploy, ssh-authorized-keys: [k1]}'],
  ])('keeps what was changed on the machine if the config has %s', async (_title, user) => {
    using dir = temporaryDir();
    await apply(dir.path, `users: [${user}]\n`);
    const edited = {
      'etc/shadow': 'deploy:$6$set-by-hand:20000:1:90:7:::\n',
      'etc/passwd': 'deploy:x:1000:1000:Deploy:/home/deploy:/bin/zsh\n',
      'etc/group': 'docker:x:233:deploy\ndeploy:x:1000:\n',
    };
    for (const [path, text] of Object.entries(edited)) writeFileIn(dir.path, path, text);

    await apply(dir.path, `users: [${user}]\n`);

    for (const [path, text] of Object.entries(edited))
      expect(readFileIn(dir.path, path)).toBe(text);
  });
});

describe('SSH keys', () => {
  it('replaces only the named key set, and keeps other sets in authorized_keys', async () => {
    using dir = temporaryDir();
    const keysPath = 'home/core/.ssh/authorized_keys';
    writeFileIn(dir.path, `${keysPath}.d/admin`, 'a1\n');

    await apply(dir.path, 'ssh_authorized_keys: [b1]\n', 'mine');
    await apply(dir.path, 'ssh_authorized_keys: [b2]\n', 'mine');

    expect(readFileIn(dir.path, keysPath)).toBe('a1\nb2\n');
    expect(lstatSync(join(dir.path, keysPath)).mode & 0o777).toBe(0o600);
  });

  it('uses /home/core if passwd does not list core', async () => {
    using dir = temporaryDir();
    writeFileIn(dir.path, 'etc/passwd', '');

    await apply(dir.path, 'ssh_authorized_keys: [k]\n');

    expect(readFileIn(dir.path, 'home/core/.ssh/authorized_keys')).toBe('k\n');
  });

  it('rejects a key set name that is not a file name', () => {
    using dir = temporaryDir();

    expect(() => rootTarget({ root: dir.path, sshKeyName: '../x' })).toThrow(
      expect.objectContaining({ code: 'E_APPLY' }),
    );
  });

  it.each([
    ['ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAABAgMEBQYHCAkKCwwNDg8QERITFBUWFxgZGhscHR4f', undefined],
    ['ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIDx0 me@laptop', 'the key is truncated'],
    ['ssh-rsa AAAAB3NzaC1yc2EAAAADAQABAAABAQC7', 'the key is truncated'],
    ['ssh-rsa AAAAB3NzaC1yc2EAA', 'the key is truncated'],
    ['ssh-rsa AAAA', 'the key data does not match the key type'],
    ['ssh-rsa 121313dqx1e123e12… user@my_mac', '"121313dqx1e123e12…" is not base64'],
    ['hello', '"hello" is not a key type'],
    ['ssh-rsa AAAAC3NzaC1lZDI1NTE5AAAAIDx0', 'the key data does not match the key type'],
  ])('validates the key %s (problem: %s)', (key, reason) => {
    expect(findSshKeyProblem(key)).toBe(reason);
  });
});

describe('owners', () => {
  beforeEach(({ skip }) => {
    skip(process.getuid?.() !== 0, 'file owners are not tested here: chown needs root');
  });

  it.each([
    ['users: [{name: a, homedir: /a}]', 1000, 1000],
    ['users: [{name: a, homedir: /a, no-user-group: true}]', 1000, 100],
    ['write_files: [{path: /a, owner: "core:docker"}]', 500, 233],
    ['{users: [{name: b}], write_files: [{path: /a, owner: "b:b"}]}', 1000, 1000],
    ['write_files: [{path: /a, owner: core}]', 500, 0],
    ['write_files: [{path: /a, owner: ":docker"}]', 0, 233],
    ['write_files: [{path: /a, owner: "core:nope"}]', 0, 0],
    ['write_files: [{path: /a}, {path: /a, owner: "7:8"}]', 7, 8],
    ['write_files: [{path: /a, owner: "7:0"}, {path: /a}]', 0, 0],
    ['write_files: [{path: /a, owner: "0:8"}, {path: /a}]', 0, 0],
  ])('%s gives /a to %i:%i', async (body, uid, gid) => {
    using dir = temporaryDir();

    await apply(dir.path, `${body}\n`);

    expect(lstatSync(join(dir.path, 'a'))).toMatchObject({ uid, gid });
  });

  it('keeps the group of a setgid directory if the owner names only a user', async () => {
    using dir = temporaryDir();
    chownSync(dir.path, 0, 8);
    chmodSync(dir.path, 0o2755);

    await apply(dir.path, 'write_files: [{path: /a, owner: core}]\n');

    expect(lstatSync(join(dir.path, 'a'))).toMatchObject({ uid: 500, gid: 8 });
  });
});
