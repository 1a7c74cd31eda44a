// Each ConfigMap with the label `backup` requests a backup. This controller starts one Job for it, and
// records the Job's progress in the ConfigMap.
import { inform, workQueue } from './kubernetes.js';

export async function start(kube) {
  const orders = kube.resource('v1', 'ConfigMap');
  const jobs = kube.resource('batch/v1', 'Job');
  const query = { labelSelector: 'backup' };
  const queue = workQueue(kube);
  const changed = ({ metadata }) => queue.add(metadata.name);
  const orderCache = await inform(orders, { query, changed });
  const jobCache = await inform(jobs, { query });

  queue.run(async (name) => {
    const order = orderCache.get(name);
    if (order === undefined || order.data.phase === 'Done') return;
    const job = jobCache.list().find(({ metadata }) => metadata.labels.backup === name);
    if (job === undefined) {
      const metadata = { generateName: `${name}-`, labels: { backup: name } };
      await jobs.create({ metadata, spec: specOf(order) });
    } else {
      const phase = job.status.succeeded ? 'Done' : 'Running';
      if (order.data.phase !== phase) await orders.patch(name, { data: { phase } });
    }
    return { requeueAfterMs: 250 };
  });
}

function specOf({ data }) {
  const containers = [{ name: 'dump', image: 'postgres', command: ['pg_dump', data.database] }];
  return { template: { spec: { containers, restartPolicy: 'Never' } } };
}
