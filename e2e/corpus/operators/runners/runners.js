// Creates one pod for each ConfigMap with the label `build`, and records the pod's name in the ConfigMap.
import { ignore, inform, workQueue } from './kubernetes.js';

export async function start(kube) {
  const builds = kube.resource('v1', 'ConfigMap');
  const pods = kube.resource('v1', 'Pod');
  const queue = workQueue(kube);
  await inform(builds, {
    query: { labelSelector: 'build' },
    changed: ({ metadata }) => queue.add(metadata.name),
  });

  queue.run(async (name) => {
    // Read from the server, because the cache may not show the runner yet.
    const build = await builds.get(name).catch(ignore(404));
    if (build === undefined || build.data.runner !== undefined) return;
    const spec = { containers: [{ name: 'build', image: build.data.image }] };
    const { metadata } = await pods.create({ metadata: { generateName: `${name}-` }, spec });
    await builds.patch(name, { data: { runner: metadata.name } });
  });
}
