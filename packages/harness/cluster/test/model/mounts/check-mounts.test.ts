import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { checkNewMounts } from '../../../src/model/mounts/check-mounts.js';
import type { ClusterPlan, MountRule } from '../../../src/model/plan/cluster-plan.js';
import { BareProvider } from '../../../src/nodes/bare/provider.js';
import { sessionMountWarnings } from '../../../src/nodes/process/host-mounts.js';
import { testPlan } from '../../support/plan.js';

const dir = realpathSync(mkdtempSync(join(tmpdir(), 'corral-mounts-')));
const [source, home] = [join(dir, 'app'), join(dir, 'home')];
mkdirSync(source);
symlinkSync(source, join(dir, 'link'));
writeFileSync(join(dir, 'file'), '');
afterAll(() => rmSync(dir, { recursive: true }));

const text = `#cloud-config
write_files:
  - path: /srv/site/../web/index.html
users:
  - name: ann
coreos:
  etcd2:
    data-dir: /data/etcd
    trusted-ca-file: /etc/tls/ca.pem
`;

function planWith(...mounts: readonly Partial<MountRule>[]): ClusterPlan {
  return {
    ...testPlan({ central: 1, workers: 1, cloudConfigs: { central: { file: 'a.yaml', text } } }),
    mount: mounts.map((mount) => ({ source, path: '/opt/app', isWritable: false, ...mount })),
  };
}

it.each<[Partial<MountRule>, string]>([
  [{ path: '/var' }, 'system manages /var/'],
  [{ path: '/srv' }, 'system manages /srv'],
  [{ path: '/tmp/app' }, 'system manages /tmp'],
  [{ path: '/home/core' }, 'system manages /home/core/.ssh'],
  [{ path: '/etc/app', isWritable: true }, 'must be read-only'],
  [{ path: '/data' }, 'etcd on n1 keeps its data in /data/etcd'],
  [{ path: '/var/lib/etcd2/proxy' }, 'etcd on w1 keeps its data'],
  [{ path: '/etc/tls' }, 'etcd on n1 reads /etc/tls/ca.pem'],
  [{ path: '/srv/web' }, 'a.yaml:3 writes /srv/'],
  [{ path: '/home/ann' }, 'sets up the home directory /home/ann'],
])('rejects the mount %o', (mount, message) => {
  expect(() => checkNewMounts(planWith(mount), home)).toThrow(message);
});

it.each([
  ['.', 'CORRAL_HOME'],
  ['home/clusters', 'CORRAL_HOME'],
  ['missing', 'no longer exists'],
  ['link', 'a symlink now redirects it'],
])('rejects the source %s', (name, message) => {
  expect(() => checkNewMounts(planWith({ source: join(dir, name) }), home)).toThrow(message);
});

it('rejects nested mounts on one node', () => {
  const plan = planWith({ path: '/opt/app/data', target: 'w1' }, {});

  expect(() => checkNewMounts(plan, home)).toThrow('w1 also mounts');
});

it('accepts paths that only resemble a reserved one, or are reserved on other nodes', () => {
  const plan = planWith(
    {},
    { path: '/opt/app2' },
    { path: '/etc/app' },
    { path: '/home/core/app' },
    { path: '/srv/web', target: 'worker' },
  );

  expect(checkNewMounts(plan, home)).toEqual([]);
});

it('warns that a single file does not follow a replacement', () => {
  const [warning] = checkNewMounts(planWith({ source: join(dir, 'file') }), home);

  expect(warning?.text).toContain('Mount its directory');
});

it('warns about a path that commands on process nodes cannot see', () => {
  const warnings = sessionMountWarnings(planWith({}, { path: '/app' }));

  expect(warnings.map((warning) => warning.text)).toEqual([expect.stringContaining('at ./app')]);
});

it('rejects mounts on bare nodes', async () => {
  const spec = { name: 'a', central: 1, workers: 0, cloudConfigs: {}, ignoreUnknown: false };
  const choice = new BareProvider().choose(home, { ...spec, mount: [`${source}:/opt/app`] });

  await expect(choice).rejects.toThrow('mounts need Linux or container nodes');
});
