// Rebuilds the Compose cluster that release 1746ee59 stored. The corpus lacks its containers, which are too large.
import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { nodeImageReference } from '@corral/images';
import { freePorts } from '@corral/kit/testing';
import { onTestFinished } from 'vitest';
import { docker } from '../../../support/docker.js';
import { createCorralRunner, extractReleasedData } from './released-data.js';

const image = 'corral-test/released:1746ee59';
const storedPorts = { first: 29_888, count: 9, pattern: /(?<=":)298[89]\d\b/g };
const shell = ['/programs/ld.so', '--library-path', '/programs', '/programs/sh', '-ec'];

/** Returns the stopped cluster `kept`, without containers. It is removed when the test finishes. */
export async function extractComposeCluster() {
  const dir = realpathSync(extractReleasedData('1746ee59', 'compose'));
  const [home, project] = [join(dir, 'home'), join(dir, 'kept')];
  const stateDir = join(home, 'clusters/kept');
  await relocatePlan(join(stateDir, 'plan.json'), dir);
  copyPrograms(join(project, 'programs'));
  const corral = await createCorralRunner(home, 'kept', project);
  docker('load', '--input', join(dir, 'image.tar'));
  onTestFinished(() => void docker('image', 'rm', image));

  /** Creates the containers from the stored plan, and gives them the stored disks. */
  const restoreNodes = async (): Promise<void> => {
    // Corral creates containers only for a cluster that has never booted.
    rmSync(join(stateDir, 'proven'));
    await corral('start', 'kept');
    await corral('stop', 'kept');
    for (const node of ['db', 'web']) {
      const filters = [`label=io.corral.home=${home}`, `label=io.corral.node=${node}`];
      const container = docker('ps', '-aq', ...filters.flatMap((filter) => ['--filter', filter]));
      docker('cp', `${dir}/disks/${node}/.`, `${container}:/usr/lib/corral/disk-files`);
    }
  };
  const runInContainer = (node: string, script: string): Promise<string> =>
    corral('exec', '-n', 'kept', node, '--', 'docker', 'exec', node, ...shell, script);
  return { home, project, corral, restoreNodes, runInContainer };
}

/**
 * Replaces what belongs to the recording's host. The new subnet is outside the default range, so that no
 * cluster of another test can have it.
 */
async function relocatePlan(file: string, dir: string): Promise<void> {
  const ports = await freePorts(storedPorts.count);
  const text = readFileSync(file, 'utf8')
    .replaceAll('/tmp/corral-1746ee59/compose', dir)
    .replaceAll('10.213.158.', '172.29.158.');
  const { engine: _engine, ...plan } = JSON.parse(text) as Record<string, unknown>;
  writeFileSync(
    file,
    JSON.stringify(plan).replace(storedPorts.pattern, (port) =>
      String(ports[Number(port) - storedPorts.first]),
    ),
  );
}

/** The stored image has no programs. Those of the node image fit the architecture of this host. */
function copyPrograms(dir: string): void {
  const script = `mkdir /programs; cd /programs
    cp /bin/sh /bin/sleep $(ldd /bin/sh | grep -o '/[^ ]*') .; mv ld-* ld.so; tar -c .`;
  const args = ['run', '--rm', '--network=none', '--entrypoint=sh', nodeImageReference()];
  const input = execFileSync('docker', [...args, '-ec', script], { maxBuffer: Infinity });
  mkdirSync(dir);
  execFileSync('tar', ['-xf', '-', '-C', dir], { input });
}
