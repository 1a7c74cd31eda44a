// Maintains a ServiceAccount for each ConfigMap with the label `member`, for as long as the
// ConfigMap exists: node accounts.js
import { connect, ignore, inform, workQueue } from './kubernetes.js';

const kube = connect();
const members = kube.resource('v1', 'ConfigMap');
const accounts = kube.resource('v1', 'ServiceAccount');
const queue = workQueue(kube);

function enqueue(object) {
  queue.add((object.finalStateUnknown ?? object).metadata.name);
}

const informerOptions = { query: { labelSelector: 'member' }, changed: enqueue, deleted: enqueue };
await inform(members, informerOptions);

queue.run(async (name) => {
  const member = await members.get(name).catch(ignore(404));
  if (member === undefined) await accounts.delete(name).catch(ignore(404));
  else await accounts.create({ metadata: { name, labels: { member: name } } }).catch(ignore(409));
});
