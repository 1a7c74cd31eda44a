// Rebuilds the Compose clusters that releases have stored. The corpus lacks their containers, which are too large.
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdirSync, readFileSync, readdirSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { nodeImageReference } from '@corral/images';
import { freePorts } from '@corral/kit/testing';
import { onTestFinished } from 'vitest';
import { docker } from '../../../support/docker.js';
import { createCorralRunner, extractReleasedData } from './released-data.js';

/** The first three octets of each stored cluster's addresses, and the range of its host ports. */
const recordings = {
  '1746ee59': { prefix: '10.213.158.', firstPort: 29_888, portCount: 9 },
  '0968e5dd': { prefix: '10.213.14.', firstPort: 26_432, portCount: 5 },
  '06fc92a1': { prefix: '10.213.244.', firstPort: 31_952, portCount: 5 },
};
const shell = ['/programs/ld.so', '--library-path', '/programs', '/programs/sh', '-ec'];

type Release = keyof typeof recordings;

/** Returns the stopped cluster `kept`, without containers. It is removed when the test finishes. */
export async function extractComposeCluster(release: Release) {
  const dir = realpathSync(extractReleasedData(release, 'compose'));
  const [home, project] = [join(dir, 'home'), join(dir, 'kept')];
  const stateDir = join(home, 'clusters/kept');
  await relocatePlan(join(stateDir, 'plan.json'), release, dir);
  copyPrograms(join(project, 'programs'));
  const corral = await createCorralRunner(home, 'kept', project);
  docker('load', '--input', join(dir, 'image.tar'));
  onTestFinished(() => void docker('image', 'rm', `corral-test/released:${release}`));

  /** Creates the containers from the stored plan, and gives them the stored disks of `nodesWithDisks`. */
  const restoreNodes = async (nodesWithDisks: readonly string[]): Promise<void> => {
    // Corral creates containers only for a cluster that has never booted.
    rmSync(join(stateDir, 'proven'));
    await corral('start', 'kept');
    await corral('stop', 'kept');
    for (const node of nodesWithDisks) {
      const filters = [`label=io.corral.home=${home}`, `label=io.corral.node=${node}`];
      const container = docker('ps', '-aq', ...filters.flatMap((filter) => ['--filter', filter]));
      docker('cp', `${dir}/disks/${node}/.`, `${container}:/usr/lib/corral/disk-files`);
    }
  };
  /**
   * Replaces the content of a volume with the stored `archive`. The volume's name is spelled out, because it is
   * stored data too.
   */
  const restoreVolume = (suffix: string, archive: string): void => {
    const homeHash = createHash('sha256').update(home).digest('hex').slice(0, 6);
    const volume = `corral-kept-${homeHash}-${suffix}`;
    docker('volume', 'inspect', volume);
    const script = 'find /volume -mindepth 1 -delete; tar -x --numeric-owner -C /volume';
    const args = [
      'run',
      '--rm',
      '-i',
      '--network=none',
      '--entrypoint=sh',
      '-v',
      `${volume}:/volume`,
    ];
    const input = readFileSync(join(dir, archive));
    execFileSync('docker', [...args, nodeImageReference(), '-ec', script], { input });
  };
  /** Restores each volume that has an archive in the directory `volumes`. */
  const restoreVolumes = (): void => {
    for (const file of readdirSync(join(dir, 'volumes')))
      restoreVolume(basename(file, '.tar'), join('volumes', file));
  };
  const runInContainer = (node: string, script: string): Promise<string> =>
    corral('exec', '-n', 'kept', node, '--', 'docker', 'exec', node, ...shell, script);
  return { home, project, corral, restoreNodes, restoreVolume, restoreVolumes, runInContainer };
}

/**
 * Replaces what belongs to the recording's host. The new subnet is outside the default range, so that no
 * cluster of another test can have it.
 */
async function relocatePlan(file: string, release: Release, dir: string): Promise<void> {
  const { prefix, firstPort, portCount } = recordings[release];
  const ports = await freePorts(portCount);
  const text = readFileSync(file, 'utf8')
    .replaceAll(`/tmp/corral-${release}/compose`, dir)
    .replaceAll(prefix, prefix.replace('10.213.', '172.29.'));
  const { engine: _engine, ...plan } = JSON.parse(text) as Record<string, unknown>;
  writeFileSync(
    file,
    JSON.stringify(plan).replace(/(?<=":)\d{5}\b/g, (port) =>
      String(ports[Number(port) - firstPort] ?? port),
    ),
  );
}

/** The stored image has no programs. Those of the node image fit the architecture of this host. */
function copyPrograms(dir: string): void {
  const script = `mkdir /programs; cd /programs
    cp /bin/sh /bin/sleep /usr/bin/perl $(ldd /usr/bin/perl | grep -o '/[^ ]*') .; mv ld-* ld.so; tar -c .`;
  const args = ['run', '--rm', '--network=none', '--entrypoint=sh', nodeImageReference()];
  const input = execFileSync('docker', [...args, '-ec', script], { maxBuffer: Infinity });
  mkdirSync(dir);
  execFileSync('tar', ['-xf', '-', '-C', dir], { input });
}
