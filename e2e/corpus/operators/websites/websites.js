// The status of a website tells its address.
import { ignore, inform, workQueue } from './kubernetes.js';

export async function start(kube) {
  const websites = kube.resource('example.com/v1', 'Website');
  const queue = workQueue(kube);
  const cache = await inform(websites, {
    // As GenerationChangedPredicate does: only a change of the spec is news.
    changed({ metadata }, old) {
      if (metadata.generation !== old?.metadata.generation) queue.add(metadata.name);
    },
  });

  queue.run(async (name) => {
    const website = cache.get(name);
    if (website === undefined) return;
    const { host, tls } = website.spec;
    website.status = { url: `${tls ? 'https' : 'http'}://${host}` };
    // Whoever was faster has caused an event, which brings us here again.
    await websites.updateStatus(website).catch(ignore(409));
  });
}
