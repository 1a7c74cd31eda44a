// Creates a Service for each ConfigMap with the label `game`. The Services share one IP address, so
// each needs a different port.
import { ignore, inform, workQueue } from './kubernetes.js';

export async function start(kube, namespace) {
  const services = kube.resource('v1', 'Service', namespace);
  const query = { labelSelector: 'game' };
  const queue = workQueue(kube);
  const serviceCache = await inform(services, { query });
  await inform(kube.resource('v1', 'ConfigMap', namespace), {
    query,
    changed: ({ metadata }) => queue.add(metadata.name),
  });

  queue.run(async (name) => {
    const items = serviceCache.list();
    if (items.some(({ metadata }) => metadata.name === name)) return;
    const taken = new Set(items.map(({ spec }) => spec.ports[0].port));
    let port = 7000;
    while (taken.has(port)) port += 1;
    const metadata = { name, labels: { game: name } };
    await services.create({ metadata, spec: { ports: [{ port }] } }).catch(ignore(409));
  });
}
