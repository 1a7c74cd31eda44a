// Lists the remedies that no test case runs, each with the reason. The compiler rejects an entry
// that has a test case, and requires one for every remedy without a case.
import type { CommandTemplate } from '@corral/kit';
import type { containerCases } from './container-cases.js';
import type { processCases } from './process-cases.js';

type Tried = ReturnType<typeof containerCases | typeof processCases>[number]['advice'];

const machine = 'they change this machine, or the installation that is tested';
const images = 'they ask a registry, or would make anew the images that others use on this engine';
const archive = 'an archive of an image is as large as a system';
const full = 'a disk, all ports or all networks of this machine would have to be taken';
const between = 'something would have to break between two steps of one command';
const elsewhere = 'other tests try them, or what they consist of';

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
  'corral upgrade*': 'an upgrade would have to be interrupted, or to boot an image that does not',
  'corral stop* && corral start*': 'another version of Corral would have to start the cluster',
  'corral open': 'the dashboard says it in a browser',
  'corral cloud-config serve': 'it serves a page until somebody ends it',
  'corral status --watch%': 'this machine would have to be slow for seconds',
  'corral up OTHER-NAME --runtime docker': 'no runtime but containers has what is asked for',
};
