// Lists the remedies that no test case runs, each with the reason. The compiler rejects an entry
// that has a test case, and requires one for every remedy without a case.
import type { CommandTemplate } from '@corral/kit';
import type { containerCases } from './container-cases.js';
import type { processCases } from './process-cases.js';

type Tested = ReturnType<typeof containerCases | typeof processCases>[number]['remedy'];

const changesHost = 'they change the host or the installation under test';
const rebuildsImages = 'they contact a registry, or rebuild images that other tests use';
const needsLargeArchive = 'an image archive is as large as an operating system';
const needsExhaustion = 'the disk, ports or networks of the host would have to be exhausted';
const needsRace = 'something would have to break between two steps of one command';
const testedElsewhere = 'other tests cover them or their parts';

export const untestedRemedies: Readonly<Record<Exclude<CommandTemplate, Tested>, string>> = {
  'corral run *': testedElsewhere,
  'corral try *': testedElsewhere,
  'corral exec * -- sh -c *': testedElsewhere,
  'CORRAL_HOME=* corral stop *': testedElsewhere,
  'cd * && npm ci*': changesHost,
  'cd * && npm run package': changesHost,
  'npm ci*': changesHost,
  'npm run package*': changesHost,
  'sudo apt-get install *': changesHost,
  'sudo corral image build': changesHost,
  'sudo sysctl -w *=*': changesHost,
  'sudo usermod -aG docker *': changesHost,
  'PATH=/PATH/TO/ETCD:$PATH corral up*': changesHost,
  'corral image build*': rebuildsImages,
  'docker info': rebuildsImages,
  'corral image load FILE.tar': needsLargeArchive,
  'docker save -o FILE.tar corral/node:latest': needsLargeArchive,
  'CORRAL_HOME=ELSEWHERE corral up*': needsExhaustion,
  'corral image rm --all': needsExhaustion,
  'df -h*': needsExhaustion,
  'docker network ls': needsExhaustion,
  'docker system df': needsExhaustion,
  'corral etcdctl% member *': needsRace,
  'corral node stop *': needsRace,
  'corral wait --for leader%': needsRace,
  'docker ps -a --filter label=*=*': needsRace,
  'ETCDCTL_API=2 corral etcdctl% *': testedElsewhere,
  'ETCDCTL_API=2 etcdctl rm --recursive *': testedElsewhere,
  'ETCDCTL_API=3 etcdctl del --prefix *': testedElsewhere,
  'chmod +x *': testedElsewhere,
  'corral check run --endpoints *': testedElsewhere,
  'corral down; corral gc': testedElsewhere,
  'cp -r* .': testedElsewhere,
  'docker version': testedElsewhere,
  'eval "$(corral env%)" && docker ps': testedElsewhere,
  'eval "$(corral env%)"': testedElsewhere,
  "perl -pi -e 's/\\r$//' *": testedElsewhere,
  'corral upgrade*': 'an upgrade would have to be interrupted, or use an image that does not boot',
  'corral stop* && corral start*': 'another version of Corral would have to start the cluster',
  'corral open': 'the dashboard suggests it in a browser',
  'corral cloud-config serve': 'it serves a page until it is interrupted',
  'corral status --watch%': 'the host would have to stall for seconds',
  'corral up OTHER-NAME --runtime docker': 'only container nodes have the requested feature',
};
