import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import test from 'node:test';
import { connect, eventually } from './kubernetes.js';

// The test and the controller share a kubeconfig and a User-Agent, but run in separate processes.
const kube = connect({ userAgent: 'accounts.js' });
const members = kube.resource('v1', 'ConfigMap');
const accounts = kube.resource('v1', 'ServiceAccount');

/** Restarts the program whenever it exits, as a kubelet does. Returns a function that stops it. */
function keepRunning(file) {
  let child;
  const start = () => (child = spawn('node', [file], { stdio: 'inherit' }).on('exit', start));
  start();
  return () => child.off('exit', start).kill();
}

test('an account is created and deleted with its member', async (t) => {
  t.after(keepRunning('accounts.js'));

  await members.create({ metadata: { name: 'ann', labels: { member: 'true' } } });
  await eventually(() => accounts.get('ann'));
  await members.delete('ann');

  await eventually(() => assert.rejects(accounts.get('ann'), { code: 404 }));
});
