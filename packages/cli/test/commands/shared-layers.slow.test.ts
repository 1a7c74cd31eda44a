// Tests the layer store with real nodes. The tests share two clusters, and run in order. Other tests use the
// same store, so the assertions are only about this file's images.
import { execFileSync, spawnSync } from 'node:child_process';
import { createHash, randomBytes, randomUUID } from 'node:crypto';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Cluster } from '@corral/cluster';
import { nodeImageReference } from '@corral/images';
import { hasDocker, useNodeImage } from '@corral/cluster/testing';
import { afterAll, describe, expect, it } from 'vitest';
import { createTempHome, runInProcess } from '../run-cli.js';

type SharedImage = { readonly name: string; readonly id: string; readonly clusters: string[] };

const home = createTempHome(afterAll);
const image = `corral-test/layers:${randomUUID()}`;
const baseImage = `${image}-base`;
const nextNodeImage = `${image}-node`;
const imageIds: string[] = [];

const docker = (...args: string[]): string => execFileSync('docker', args).toString().trim();

async function corral(...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await runInProcess(args, { home });
  if (code !== 0) throw new Error(stderr);
  return `${stderr}${stdout}`;
}

const up = (name: string, flags = ['--load-image', image]): Promise<string> =>
  corral('up', name, '--runtime=docker', '--central=1', '--workers=0', ...flags);

const shell = async (cluster: string, script: string): Promise<string> =>
  (await corral('exec', 'n1', '-n', cluster, '--', 'sh', '-ec', script)).trim();

const runApp = (cluster: string, script: string): Promise<string> =>
  shell(cluster, `docker run --rm --pull never --network none ${image} sh -c '${script}'`);

/** Returns `shared` or `own` for each of the image's layers on the node, starting with the highest. */
const listLayerKinds = (cluster: string): Promise<string> =>
  shell(
    cluster,
    `for dir in $(docker image inspect --format '{{.GraphDriver.Data.UpperDir}}:{{.GraphDriver.Data.LowerDir}}' ${image} | tr : ' '); do
      if [ -L "$dir" ]; then echo shared; else echo own; fi
    done | xargs`,
  );

async function listSharedImages(): Promise<readonly SharedImage[]> {
  const images = JSON.parse(await corral('image', 'ls', '--layers', '-o', 'json')) as SharedImage[];
  return images.filter(({ name }) => name === image);
}

/** Builds an image with a shell from the node image, so that its architecture and libraries fit. */
function buildBaseImage(): void {
  const script = `programs='/bin/sh /bin/cat /bin/ls /bin/rm /bin/mkdir'
    mkdir /old && echo ${randomUUID()} | tee /old/file >/deleted
    tar -ch $(ldd $programs | grep -o '/[^ :]*' | sort -u) /old /deleted 2>/dev/null`;
  const args = [
    'run',
    '--rm',
    '--network=none',
    '--entrypoint=sh',
    nodeImageReference(),
    '-c',
    script,
  ];
  const input = execFileSync('docker', args, { maxBuffer: 64 * 1024 * 1024 });
  execFileSync('docker', ['import', '-', baseImage], { input });
  // The second layer deletes files of the first, which overlayfs records in special files and attributes.
  const container = docker(
    'create',
    '--network=none',
    baseImage,
    'sh',
    '-c',
    'rm -r /deleted /old && mkdir /old',
  );
  docker('start', '--attach', container);
  docker('commit', container, baseImage);
  docker('rm', container);
}

function buildImage(version: string, dataBytes = 1024): string {
  const dir = join(home, `build-${version}`);
  mkdirSync(dir);
  writeFileSync(join(dir, 'version'), version);
  writeFileSync(join(dir, 'data'), randomBytes(dataBytes));
  const container = docker('create', baseImage, 'sh');
  docker('cp', `${dir}/.`, `${container}:/`);
  imageIds.push(docker('commit', container, image));
  docker('rm', container);
  return imageIds.at(-1)!;
}

describe.runIf(await hasDocker())('the shared layers', { timeout: 480_000 }, () => {
  useNodeImage();

  afterAll(async () => {
    for (const name of Cluster.list(home)) await Cluster.attach(home, name).down();
    docker('rmi', '--force', ...imageIds, baseImage, nextNodeImage);
  }, 120_000);

  it('serve two clusters that boot at once', async () => {
    buildBaseImage();
    const id = buildImage('1');

    await Promise.all([up('one'), up('two')]);

    for (const cluster of ['one', 'two']) {
      expect(await listLayerKinds(cluster)).toBe('shared shared shared');
      expect(await runApp(cluster, 'cat /version; ls /old; [ ! -e /deleted ]')).toBe('1');
    }
    expect(await listSharedImages()).toMatchObject([{ id, clusters: ['one', 'two'] }]);
    expect(await corral('image', 'ls')).toMatch(/^layers .*iB +of \d+ loaded image/m);
  });

  it('cannot be changed from a node or its containers', async () => {
    await runApp('one', 'echo changed >/version; rm /data');
    const write = `echo changed >"$(docker image inspect --format '{{.GraphDriver.Data.UpperDir}}' ${image})/version"`;

    await expect(shell('one', write)).rejects.toThrow('Read-only file system');

    expect(await runApp('two', 'cat /version; [ -e /data ]')).toBe('1');
  });

  it('have the same files as the layers that Docker writes itself', async () => {
    // The script lists the metadata of each layer, without the names that are random.
    const describeLayers = String.raw`cd /var/lib/docker
      for layer in image/overlay2/layerdb/sha256/*; do
        cache=overlay2/$(cat $layer/cache-id)
        echo $layer $(ls $layer) $(cat $layer/diff $layer/size $layer/parent 2>/dev/null)
        echo $(ls $cache | grep -vx committed) $(cat $cache/link $cache/lower 2>/dev/null | tr A-Z0-9 X)
        readlink overlay2/l/$(cat $cache/link) | tr 0-9a-f x
        (cd $cache/diff/ && find . -printf '%p %M %U %l\n' | sort | md5sum)
      done
      ls image image/overlay2/imagedb/content/sha256
      jq -c . image/overlay2/repositories.json`;
    const linked = await shell('two', describeLayers);

    await shell(
      'two',
      `docker save -o /tmp/app.tar ${image}; docker rmi ${image}; docker load -i /tmp/app.tar`,
    );

    expect(await listLayerKinds('two')).toBe('own own own');
    expect(await shell('two', describeLayers)).toBe(linked);
    expect(await runApp('one', 'cat /version')).toBe('1');
  });

  it('can be the base of a build on a node', async () => {
    const dockerfile = String.raw`FROM ${image}\nRUN cat /version >/copy\n`;
    const script = `printf '${dockerfile}' | docker build --quiet --network none --tag derived - >/dev/null
      docker run --rm --network none derived cat /copy
      docker rmi derived >/dev/null`;

    expect(await shell('one', script)).toBe('1');
  });

  it('stay in use when a running node gets a rebuilt image', async () => {
    buildImage('2');

    await corral('node', 'load-image', image, '-n', 'one');

    expect(await listLayerKinds('one')).toBe('own shared shared');
    expect(await runApp('one', 'cat /version')).toBe('2');
  });

  it('get the new layer of a rebuilt image when a node reboots', async () => {
    buildImage('3');

    await corral('node', 'reboot', 'n1', '-n', 'two');

    expect(await listLayerKinds('two')).toBe('shared own own');
    expect(await runApp('two', 'cat /version')).toBe('3');
  });

  it('survive a power loss, which starts no temporary Docker daemon', async () => {
    await corral('fault', 'power-loss', 'n1', '-n', 'one');
    await corral('fault', 'heal', '--all', '-n', 'one');

    expect(await shell('one', 'ls /run/corral-images | xargs')).toBe('linked log');
    expect(await runApp('one', 'cat /version')).toBe('2');
  });

  it('stay available when an upgrade replaces the container of the node', async () => {
    const input = `FROM ${nodeImageReference()}\nLABEL test=layers\n`;
    execFileSync('docker', ['build', '--tag', nextNodeImage, '-'], { input, stdio: 'pipe' });

    await corral('upgrade', '--to', nextNodeImage, '-n', 'one');

    expect(await listLayerKinds('one')).toBe('shared shared shared');
    expect(await runApp('one', 'cat /version; ls /old')).toBe('3');
  });

  it('are kept for a stopped cluster, even without its network and the image on the host', async () => {
    const [first, , third] = imageIds;
    const unused = buildImage('unused');
    await corral('node', 'reboot', 'n1', '-n', 'two');
    await corral('down', 'two');
    await corral('stop', 'one');
    const filters = ['--filter', `label=io.corral.home=${home}`];
    docker('network', 'rm', docker('network', 'ls', '--quiet', ...filters));
    const listIds = async () => (await listSharedImages()).map(({ id }) => id).sort();

    await corral('gc');
    expect(await listIds()).toEqual([first, third, unused].sort());
    docker('rmi', '--force', ...imageIds.splice(0));
    await corral('gc');
    expect(await listIds()).toEqual([first, third].sort());
    expect(await corral('image', 'rm', 'layers')).toContain(`kept the layers of ${image}`);

    await corral('start', 'one');
    expect(await runApp('one', 'cat /version')).toBe('3');
  });

  it('are removed once no cluster uses them, even if a new cluster has the same name', async () => {
    const id = buildImage('4');
    await corral('down', 'one');
    await up('one');

    await corral('image', 'rm', 'layers');

    expect(await listSharedImages()).toMatchObject([{ id }]);
    expect(await runApp('one', 'cat /version')).toBe('4');
  });

  it('get nothing from a fill that is killed, and the next fill succeeds', async () => {
    const id = buildImage('large', 100e6);
    const data = readFileSync(join(home, 'build-large/data'));
    const checksum = createHash('md5').update(data).digest('hex');
    const readData = `docker run --rm --network none --log-driver none ${image} cat /data | md5sum`;
    const filters = ['--filter', `label=io.corral.home=${home}`, '--filter', 'network=none'];
    // The script kills the fill as soon as the large file appears.
    const script = `until ls -L /usr/lib/corral/layers/work/docker/overlay2/*/diff/data >/dev/null 2>&1; do :; done; kill -KILL -1`;

    const reboot = corral('node', 'reboot', 'n1', '-n', 'one');
    await expect.poll(() => docker('ps', '--quiet', ...filters), { timeout: 60_000 }).not.toBe('');
    spawnSync('docker', ['exec', docker('ps', '--quiet', ...filters), 'sh', '-c', script]);
    await reboot;

    expect(await listSharedImages()).not.toContainEqual(expect.objectContaining({ id }));
    expect(await listLayerKinds('one')).toBe('own shared shared');
    expect(await shell('one', readData)).toContain(checksum);
    await corral('down', 'one');
    await up('one');
    expect(await listLayerKinds('one')).toBe('shared shared shared');
    expect(await shell('one', readData)).toContain(checksum);
  });

  it('are copied into a node that was created without the store, as in released clusters', async () => {
    await up('two', []);
    await up('two');
    const id = buildImage('5');

    await corral('node', 'reboot', 'n1', '-n', 'two');

    expect(await listLayerKinds('two')).toBe('own own own');
    expect(await runApp('two', 'cat /version')).toBe('5');
    expect(await listSharedImages()).not.toContainEqual(expect.objectContaining({ id }));
  });
});
