// Each ConfigMap with the label `backup` requests a backup. This controller starts one Job for it, and
// records the Job's progress in the ConfigMap.
import { inform, workQueue } from './kubernetes.js';

export async function start(kube) {
  const backups = kube.resource('v1', 'ConfigMap');
  const jobs = kube.resource('batch/v1', 'Job');
  const query = { labelSelector: 'backup' };
  const queue = workQueue(kube);
  const changed = ({ metadata }) => queue.add(metadata.name);
  const backupCache = await inform(backups, { query, changed });
  const jobCache = await inform(jobs, { query });

  queue.run(async (name) => {
    const backup = backupCache.get(name);
    if (backup === undefined || backup.data.phase === 'Done') return;
    const job = jobCache.list().find(({ metadata }) => metadata.labels.backup === name);
    if (job === undefined) {
      const metadata = { generateName: `${name}-`, labels: { backup: name } };
      await jobs.create({ metadata, spec: buildJobSpec(backup) });
    } else {
      const phase = job.status.succeeded ? 'Done' : 'Running';
      if (backup.data.phase !== phase) await backups.patch(name, { data: { phase } });
    }
    return { requeueAfterMs: 250 };
  });
}

function buildJobSpec({ data }) {
  const containers = [{ name: 'dump', image: 'postgres', command: ['pg_dump', data.database] }];
  return { template: { spec: { containers, restartPolicy: 'Never' } } };
}
