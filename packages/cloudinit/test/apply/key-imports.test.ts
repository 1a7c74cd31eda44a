// Tests importing SSH keys from GitHub and from URLs, both served by a local fake.
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { applyPlan } from '../../src/apply/apply.js';
import { rootTarget } from '../../src/apply/root-target.js';
import { planBody } from '../support/cloud-config.js';
import { fakeMachine, runProgram } from '../support/program.js';
import { startLocalService } from '../support/servers.js';
import { writeFileIn, temporaryDir, dumpTree } from '../support/temporary-dir.js';

const fakeKey = (name: string): string => `ssh-rsa AAAAB3NzaC1yc2E= ${name}`;
const keyListJson = (...names: readonly string[]): string =>
  JSON.stringify(names.map((name, id) => ({ id, key: fakeKey(name) })));

describe('SSH key imports', () => {
  it('stores the keys from each source separately, and continues after a failure', async () => {
    using dir = temporaryDir();
    await using service = await startLocalService({
      '/users/ann/keys': keyListJson('ann1', 'ann2'),
      '/users/b%2Fb/keys': keyListJson('bad'),
      '/users/cid/keys': '{"message":"rate limit"}',
      '/team.json': keyListJson('team'),
    });
    const file = writeFileIn(
      dir.path,
      'user-data',
      '#cloud-config\nusers:\n' +
        `  - {name: one, coreos-ssh-import-github: ann, coreos-ssh-import-url: "${service.baseUrl}team.json"}\n` +
        '  - {name: two, ssh-authorized-keys: [own], coreos-ssh-import-github-users: [b/b, cid, gone, ann]}\n' +
        'hostname: h\n',
    );
    const root = join(dir.path, 'root');
    const machine = { ...fakeMachine('/nonexistent'), githubApi: service.baseUrl };

    const { code, stderr } = await runProgram([`-from-file=${file}`, `-root=${root}`], {}, machine);

    expect(code).toBe(1);
    expect(stderr.split('\n').filter((line) => line.startsWith('Failed'))).toEqual([
      "Failed to apply cloud-config: line 4: cannot import SSH keys for user 'two' from GitHub user b/b: " +
        '"github-b/b" is not a valid name for a set of SSH keys',
      expect.stringMatching(
        / from GitHub user cid: http\S+\/users\/cid\/keys: the response is not a list of keys$/,
      ),
      expect.stringMatching(/ from GitHub user gone: Not found\. HTTP status code: 404$/),
    ]);
    const tree = dumpTree(root);
    expect(tree).toContain(
      `/home/one/.ssh/authorized_keys.d/coreos-cloudinit-one 600\n${fakeKey('team')}\n`,
    );
    expect(tree).toContain(
      `/home/one/.ssh/authorized_keys.d/github-ann 600\n${fakeKey('ann1')}\n${fakeKey('ann2')}\n`,
    );
    expect(tree).toContain(
      `/home/two/.ssh/authorized_keys 600\nown\n${fakeKey('ann1')}\n${fakeKey('ann2')}\n`,
    );
    expect(tree).toContain('/etc/hostname 644\nh\n');
    expect(service.requestedPaths.at(-1)).toBe('/users/ann/keys');
  });

  it('omits URL passwords from log messages', async () => {
    using dir = temporaryDir();
    await using service = await startLocalService({
      '/user-data': '#cloud-config\nusers:\n  - nam: one\n',
      '/team.json': keyListJson('team'),
      '/none.json': '{}',
    });
    const { host } = new URL(service.baseUrl);
    const userEntry = (name: string): string =>
      `  - {name: ${name}, coreos-ssh-import-url: "http://ann:geh@eim@${host}/${name}.json"}\n`;
    const body = `users:\n${userEntry('team')}${userEntry('none')}`;
    const file = writeFileIn(dir.path, 'user-data', `#cloud-config\n${body}`);
    const rootFlag = `-root=${join(dir.path, 'root')}`;

    const fromFile = await runProgram([`-from-file=${file}`, rootFlag]);
    const url = `http://ann:geh@eim@${host}/user-data`;
    const fromUrl = await runProgram([`-from-url=${url}`, rootFlag, '-report=pretty', '-validate']);

    expect(fromFile.stderr).toContain(`keys of http://ann@${host}/team.json for team user`);
    expect(fromFile.stderr).toContain(
      `http://ann@${host}/none.json: the response is not a list of keys`,
    );
    expect(fromUrl.stderr).toContain(`http://ann@${host}/user-data:3:`);
    expect(fromFile.stderr + fromUrl.stderr.replace(/^ .*$/gm, '')).not.toContain('eim');
  });

  it('does not fetch keys for a user that could not be created', async () => {
    using dir = temporaryDir();
    await using service = await startLocalService({});
    const file = writeFileIn(
      dir.path,
      'user-data',
      '#cloud-config\nusers: [{name: a, groups: [nope], coreos-ssh-import-github: ann}]\n',
    );
    const machine = { ...fakeMachine('/nonexistent'), githubApi: service.baseUrl };

    await runProgram([`-from-file=${file}`, `-root=${dir.path}/root`], {}, machine);

    expect(service.requestedPaths).toEqual([]);
  });

  it('reports an import as a problem if key fetching is not configured', async () => {
    using dir = temporaryDir();
    const steps = planBody('users: [{name: a, coreos-ssh-import-github: b}]\n');

    const { problems } = await applyPlan(steps, rootTarget({ root: dir.path }));

    expect(problems).toEqual(['line 2: SSH keys of GitHub user b are not fetched for this node']);
  });
});
