// Restarts the pods of a Deployment when the ConfigMap with the same name changes, by copying the
// settings into an annotation of the pod template.
import { ignore, inform, workQueue } from './kubernetes.js';

export async function start(kube) {
  const deployments = kube.resource('apps/v1', 'Deployment');
  const queue = workQueue(kube);
  const configs = await inform(kube.resource('v1', 'ConfigMap'), {
    changed: ({ metadata }) => queue.add(metadata.name),
  });

  queue.run(async (name) => {
    const deployment = await deployments.get(name).catch(ignore(404));
    const settings = JSON.stringify(configs.get(name)?.data);
    if (deployment === undefined || settings === undefined) return;
    const { metadata } = deployment.spec.template;
    if (metadata.annotations?.settings === settings) return;
    metadata.annotations = { ...metadata.annotations, settings };
    // Avoid "the object has been modified" errors.
    delete deployment.metadata.resourceVersion;
    await deployments.update(deployment);
  });
}
