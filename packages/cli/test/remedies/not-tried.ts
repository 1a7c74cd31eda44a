// Lists the remedies that no test case runs, each with the reason. The compiler rejects an entry
// that has a test case, and requires one for every remedy without a case.
import type { CommandTemplate } from '@corral/kit';
import type { containerCases } from './container-cases.js';
import type { processCases } from './process-cases.js';

type Tried = ReturnType<typeof containerCases | typeof processCases>[number]['advice'];

const machine = 'they change the host or the installation under test';
const images = 'they contact a registry, or rebuild images that other tests use';
const archive = 'an image archive is as large as an operating system';
const full = 'the disk, ports or networks of the host would have to be exhausted';
const between = 'something would have to break between two steps of one command';
const elsewhere = 'other tests cover them or their parts';

export const notTried: Readonly<Record<Exclude<CommandTemplate, Tried>, string>> = {
  'corral run *': elsewhere,
  'corral try *': elsewhere,
  'cd * && npm ci*': machine,
  'cd * && npm run package': machine,
  'npm ci*': machine,
  'npm run build': machine,
  'npm run package*': machine,
  'sudo apt-get install *': machine,
  'sudo corral image build': machine,
  'sudo modprobe sch_netem': machine,
  'sudo sysctl -w *=*': machine,
  'sudo usermod -aG docker *': machine,
  'PATH=/PATH/TO/ETCD:$PATH corral up*': machine,
  'corral image build*': images,
  'docker info': images,
  'corral image load FILE.tar': archive,
  'docker save -o FILE.tar corral/node:latest': archive,
  'CORRAL_HOME=ELSEWHERE corral up*': full,
  'corral image rm --all': full,
  'df -h*': full,
  'docker network ls': full,
  'docker system df': full,
  'corral etcdctl% member *': between,
  'corral node stop *': between,
  'corral wait --for leader%': between,
  'docker ps -a --filter label=*=*': between,
  'ETCDCTL_API=2 corral etcdctl% *': elsewhere,
  'ETCDCTL_API=2 etcdctl rm --recursive *': elsewhere,
  'ETCDCTL_API=3 etcdctl del --prefix *': elsewhere,
  'chmod +x *': elsewhere,
  'corral check run --endpoints *': elsewhere,
  'corral down; corral gc': elsewhere,
  'cp -r* .': elsewhere,
  'docker version': elsewhere,
  'eval "$(corral env%)" && docker ps': elsewhere,
  'eval "$(corral env%)"': elsewhere,
  "sed -i 's/\\r$//' *": elsewhere,
  'corral upgrade*': 'an upgrade would have to be interrupted, or use an image that does not boot',
  'corral stop* && corral start*': 'another version of Corral would have to start the cluster',
  'corral open': 'the dashboard suggests it in a browser',
  'corral cloud-config serve': 'it serves a page until it is interrupted',
  'corral status --watch%': 'the host would have to stall for seconds',
  'corral up OTHER-NAME --runtime docker': 'only container nodes have the requested feature',
};
