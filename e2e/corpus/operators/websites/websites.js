// Writes each Website's URL to its status.
import { ignore, inform, workQueue } from './kubernetes.js';

export async function start(kube) {
  const websites = kube.resource('example.com/v1', 'Website');
  const queue = workQueue(kube);
  const cache = await inform(websites, {
    // Like GenerationChangedPredicate, react only to changes of the spec.
    changed({ metadata }, old) {
      if (metadata.generation !== old?.metadata.generation) queue.add(metadata.name);
    },
  });

  queue.run(async (name) => {
    const website = cache.get(name);
    if (website === undefined) return;
    const { host, tls } = website.spec;
    website.status = { url: `${tls ? 'https' : 'http'}://${host}` };
    // Ignore a conflict, because the other write causes an event that triggers another reconcile.
    await websites.updateStatus(website).catch(ignore(409));
  });
}
