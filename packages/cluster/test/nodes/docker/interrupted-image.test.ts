// Crashes an image change at each step, and checks that one container remains with all the node's
// files.
import { expect, it } from 'vitest';
import { changeImage, settleImage } from '../../../src/nodes/docker/container/change-image.js';
import type { ContainerPlace } from '../../../src/nodes/docker/container/change-image.js';
import { FakeContainers } from './fake-containers.js';

const image = { '/sbin/init': 'init', '/etc/skel/profile': 'profile' };
const own = { '/etc/hosts': 'hosts', '/srv/data': 'written', '/var/lib/etcd2/log': 'log' };

class Changing {
  readonly containers = new FakeContainers();

  constructor() {
    const node = this.containers.add('n1', 'old', image);
    node.run(this.containers.now());
    for (const [path, text] of Object.entries(own)) node.files.set(path, text);
    node.files.delete('/etc/skel/profile');
  }

  /** Returns the container reference for a newly started client. */
  get place(): ContainerPlace {
    const { engine } = this.containers;
    return { engine, key: { home: '/home', name: 'c' }, node: 'n1', name: 'n1' };
  }

  change(): Promise<void> {
    return changeImage(this.place, (name) => this.containers.create(name, 'new', image));
  }

  /** The remaining containers, reduced to the properties that define the node. */
  get left(): unknown {
    return this.containers.all.map(({ name, files, startedAt }) => ({
      name,
      hasRun: !startedAt.startsWith('0001'),
      files: Object.fromEntries([...files].filter(([path]) => !path.startsWith('/etc/corral'))),
    }));
  }
}

const whole = [{ name: 'n1', hasRun: true, files: { '/sbin/init': 'init', ...own } }];

it.each([
  ['before Docker performs a call', false],
  ['before the response arrives', true],
])('completes or rolls back an image change that crashed %s', async (_, isDone) => {
  const images: (string | undefined)[] = [];
  for (let at = 1, isKilled = true; isKilled; at += 1) {
    const changing = new Changing();
    changing.containers.dies = { at, isDone };
    isKilled = await changing.change().then(
      () => false,
      () => true,
    );
    changing.containers.dies = undefined;

    await settleImage(changing.place);

    expect([at, changing.left]).toEqual([at, whole]);
    images.push(changing.containers.all[0]?.image);
    await changing.change();
    expect([at, changing.left]).toEqual([at, whole]);
  }

  // There is one run for each API call, and a last one without a crash.
  expect(images.length).toBeGreaterThan(20);
  expect(images.join(' ')).toMatch(/^(old )+(new ?)+$/);
});

it('rolls back an image change if the node is started in the meantime', async () => {
  const changing = new Changing();
  const { containers } = changing;
  const [node] = containers.all;
  containers.onCall = () => {
    if (containers.all.length < 2 || node?.files.has('/srv/late') === true) return;
    node?.run(containers.now());
    node?.files.set('/srv/late', 'written');
  };

  await expect(changing.change()).rejects.toThrow('the node was started in the meantime');

  expect(containers.all).toEqual([node]);
  expect(node?.name).toBe('n1');
});
