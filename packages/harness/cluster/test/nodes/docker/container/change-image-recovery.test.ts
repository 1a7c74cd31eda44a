// Crashes an image change at each step, and checks that one container remains with all the node's
// files.
import { expect, it } from 'vitest';
import {
  changeImage,
  recoverImageChange,
} from '../../../../src/nodes/docker/container/change-image.js';
import type { ContainerRef } from '../../../../src/nodes/docker/container/change-image.js';
import { FakeContainers } from './fake-containers.js';

const imageFiles = { '/sbin/init': 'init', '/etc/skel/profile': 'profile' };
const nodeFiles = { '/etc/hosts': 'hosts', '/srv/data': 'written', '/var/lib/etcd2/log': 'log' };

class ImageChangeFixture {
  readonly containers = new FakeContainers();

  constructor() {
    const node = this.containers.add('n1', 'old', imageFiles);
    node.run(this.containers.now());
    for (const [path, text] of Object.entries(nodeFiles)) node.files.set(path, text);
    node.files.delete('/etc/skel/profile');
  }

  /**
   * A reference to the node's container, as a newly started Corral process would have it. Reading
   * it resets the fake's call count.
   */
  get containerRef(): ContainerRef {
    const { engine } = this.containers;
    return { engine, key: { home: '/home', name: 'c' }, node: 'n1', name: 'n1' };
  }

  change(): Promise<void> {
    return changeImage(this.containerRef, (name) =>
      this.containers.create(name, 'new', imageFiles),
    );
  }

  get remainingContainers(): unknown {
    return this.containers.all.map(({ name, files, startedAt }) => ({
      name,
      hasRun: !startedAt.startsWith('0001'),
      files: Object.fromEntries([...files].filter(([path]) => !path.startsWith('/etc/corral'))),
    }));
  }
}

const intactNode = [{ name: 'n1', hasRun: true, files: { '/sbin/init': 'init', ...nodeFiles } }];

it.each([
  ['before Docker performed a call', false],
  ['before a response arrived', true],
])('completes or rolls back an image change that crashed %s', async (_, isApplied) => {
  const images: (string | undefined)[] = [];
  for (let call = 1, isKilled = true; isKilled; call += 1) {
    const fixture = new ImageChangeFixture();
    fixture.containers.crash = { call, isApplied };
    isKilled = await fixture.change().then(
      () => false,
      () => true,
    );
    fixture.containers.crash = undefined;

    await recoverImageChange(fixture.containerRef);

    expect([call, fixture.remainingContainers]).toEqual([call, intactNode]);
    images.push(fixture.containers.all[0]?.image);
    await fixture.change();
    expect([call, fixture.remainingContainers]).toEqual([call, intactNode]);
  }

  // The loop ran once per Docker API call, plus once without a crash.
  expect(images.length).toBeGreaterThan(20);
  expect(images.join(' ')).toMatch(/^(old )+(new ?)+$/);
});

it('rolls back an image change if the node is started in the meantime', async () => {
  const fixture = new ImageChangeFixture();
  const { containers } = fixture;
  const [node] = containers.all;
  containers.onCall = () => {
    if (containers.all.length < 2 || node?.files.has('/srv/late') === true) return;
    node?.run(containers.now());
    node?.files.set('/srv/late', 'written');
  };

  await expect(fixture.change()).rejects.toThrow('the node was started in the meantime');

  expect(containers.all).toEqual([node]);
  expect(node?.name).toBe('n1');
});
