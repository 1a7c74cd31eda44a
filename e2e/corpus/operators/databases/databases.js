// Creates a password Secret for each ConfigMap with the label `database`. A finalizer keeps the
// ConfigMap until its Secret is deleted.
import { randomUUID } from 'node:crypto';
import { ignore, inform, workQueue } from './kubernetes.js';

const finalizer = 'example.com/password';

export async function start(kube) {
  const databases = kube.resource('v1', 'ConfigMap');
  const secrets = kube.resource('v1', 'Secret');
  const queue = workQueue(kube);
  const cache = await inform(databases, {
    query: { labelSelector: 'database' },
    changed: ({ metadata }) => queue.add(metadata.name),
  });

  queue.run(async (name) => {
    const database = cache.get(name);
    if (database === undefined) return;
    const { deletionTimestamp, finalizers = [] } = database.metadata;
    if (deletionTimestamp === undefined) {
      if (!finalizers.includes(finalizer)) {
        database.metadata.finalizers = [...finalizers, finalizer];
        await databases.update(database);
        return;
      }
      const stringData = { password: randomUUID() };
      await secrets.create({ metadata: { name }, stringData }).catch(ignore(409));
    } else if (finalizers.includes(finalizer)) {
      await secrets.delete(name);
      database.metadata.finalizers = finalizers.filter((other) => other !== finalizer);
      await databases.update(database);
    }
  });
}
