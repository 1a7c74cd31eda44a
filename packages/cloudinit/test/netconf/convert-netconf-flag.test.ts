// Tests -convert-netconf, which applies the data source's network configuration together with the
// cloud-config.
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { runProgram } from '../support/program.js';
import { writeFileIn, temporaryDir, readFileIn } from '../support/temporary-dir.js';

function writeDrive(dir: string, network: string): string {
  const drive = join(dir, 'drive');
  const files = {
    'latest/meta_data.json': '\ufeff{"network_config": {"content_path": "/content/0000"}}',
    'latest/user_data': '#cloud-config\nhostname: n1\n',
    'content/0000': network,
  };
  for (const [name, text] of Object.entries(files)) writeFileIn(drive, `openstack/${name}`, text);
  return drive;
}

it('applies the network configuration of a config drive together with its cloud-config', async () => {
  using dir = temporaryDir();
  const drive = writeDrive(dir.path, 'iface eth0 inet dhcp\n');
  const root = join(dir.path, 'root');

  const args = [`-from-configdrive=${drive}`, '-convert-netconf=debian', `-root=${root}`];
  const { code, stderr } = await runProgram(args);

  expect(code, stderr).toBe(0);
  expect(readFileIn(root, 'run/systemd/network/00-eth0.network')).toBe(
    '[Match]\nName=eth0\n\n[Network]\nDHCP=true\n',
  );
  expect(readFileIn(root, 'etc/hostname')).toBe('n1\n');
  expect(stderr).toContain('run: ip link set dev eth0 down\n');
});

it('changes nothing if the network configuration is invalid or missing', async () => {
  using dir = temporaryDir();
  const drive = writeDrive(dir.path, 'iface eth0 inet ppp\n');
  const root = join(dir.path, 'root');
  const file = join(drive, 'openstack/latest/user_data');

  const args = ['-convert-netconf=debian', `-root=${root}`];
  const invalidResult = await runProgram([`-from-configdrive=${drive}`, ...args]);
  const missingResult = await runProgram([`-from-file=${file}`, ...args]);

  expect([invalidResult.code, missingResult.code]).toEqual([1, 1]);
  expect(invalidResult.stderr).toContain(
    'Failed to generate interfaces: invalid config method "ppp"\n',
  );
  expect(missingResult.stderr).toContain(
    'Failed to generate interfaces: the data source has no network configuration\n',
  );
  expect(existsSync(root)).toBe(false);
});
