// Copies the Secrets with the label `shared` into another namespace. It needs no cache, so it runs
// its own watch instead of an informer.
import { setTimeout as sleep } from 'node:timers/promises';
import { ignore, workQueue } from './kubernetes.js';

export function start(kube, namespace) {
  const originals = kube.resource('v1', 'Secret');
  const copies = kube.resource('v1', 'Secret', namespace);
  const queue = workQueue(kube);
  void follow(originals, ({ metadata }) => queue.add(metadata.name));

  queue.run(async (name) => {
    const original = await originals.get(name).catch(ignore(404));
    if (original === undefined) return;
    const copy = { metadata: { name }, data: original.data };
    const updated = await copies.update(copy).catch(ignore(404));
    if (updated === undefined) await copies.create(copy);
  });
}

async function follow(secrets, changed) {
  const query = { labelSelector: 'shared' };
  while (!secrets.signal.aborted) {
    try {
      const { items, metadata } = await secrets.list(query);
      items.forEach(changed);
      const { resourceVersion } = metadata;
      for await (const { object } of secrets.watch({ ...query, resourceVersion })) changed(object);
      // The watch ended without an error, so this controller must have closed it.
      return;
    } catch {
      await sleep(100);
    }
  }
}
