// Each config map with the label `build` gets one pod that runs it, and the name of that pod.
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
    // The cache may not know the runner yet.
    const build = await builds.get(name).catch(ignore(404));
    if (build === undefined || build.data.runner !== undefined) return;
    const spec = { containers: [{ name: 'build', image: build.data.image }] };
    const { metadata } = await pods.create({ metadata: { generateName: `${name}-` }, spec });
    await builds.patch(name, { data: { runner: metadata.name } });
  });
}
