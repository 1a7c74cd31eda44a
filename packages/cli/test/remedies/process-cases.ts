// Test cases for the remedies that errors and hints suggest for process nodes.
import { defineCases } from './remedy-case.js';

const storeConfig = [
  '#cloud-config',
  'coreos:',
  '  etcd2:',
  '    listen-client-urls: http://0.0.0.0:2379',
  '    advertise-client-urls: http://$private_ipv4:2379',
  '',
].join('\\n');
/** Prevents the store from starting, because these files do not exist. */
const missingCerts = '    peer-cert-file: /none\\n    peer-key-file: /none\\n';
/** Simulates a cluster that an older version booted without the v3 API. */
const withoutV3 = [
  '  units:',
  '    - name: etcd2.service',
  '      drop-ins:',
  '        - name: 30-v2.conf',
  '          content: "[Service]\\\\nEnvironment=ETCD_ENABLE_V3=false"',
  '',
].join('\\n');

/** Only container nodes run code from this directory. */
const nodeDevDir = '$CORRAL_HOME/clusters/two/nodes/n1/root/usr/lib/corral/dev';

const configPath = (dir: string): string => `${dir}/central.yaml`;
const writeConfig = (path: string, extraConfig = ''): string =>
  `printf '${storeConfig}${extraConfig}' > '${path}'`;

/**
 * Boots two clusters, so that neither is selected by default. The cluster `one` has three central
 * nodes and a worker. The cluster `two` has one central node with a custom cloud-config.
 */
export function bootCommands(dir: string): readonly string[] {
  const file = configPath(dir);
  const upTwo = 'corral up two --central 1 --workers 0';
  const boot = `${writeConfig(file, withoutV3)} && ${upTwo} --cloud-config central=${file}`;
  return ['corral up one --workers 1', boot];
}

export function processCases(dir: string, repository: string) {
  const file = configPath(dir);
  const configFlag = `--cloud-config central=${file}`;
  const legacyConfig = `${dir}/old.yaml`;
  const heal = 'corral fault heal --all -n one';
  const waitReady = 'corral wait --for ready -n one';
  const killTwoMembers = ['corral fault kill n1 -n one', 'corral fault kill n2 -n one'];
  const check = 'corral check run --time 1s --rate 20 --faults none';
  return defineCases([
    // Cases on the clusters as they were booted.
    {
      remedy: 'corral ls',
      trigger: 'corral status -n nowhere',
      expectedOutput: /^one +process .*\ntwo +process /m,
    },
    {
      remedy: 'corral up *',
      trigger: 'corral status -n nowhere',
      isDryRun: true,
      expectedOutput: /^would boot /m,
    },
    {
      remedy: 'corral help *',
      trigger: 'corral status -n nowhere',
      expectedOutput: /^E_UNKNOWN_CLUSTER {2}\(exit code 3\)/,
    },
    {
      remedy: 'corral cloud-config check *',
      trigger: `corral cloud-config plan ${dir}`,
      expectedOutput: /is valid/,
    },
    {
      remedy: 'corral fault pause * --for 5s%',
      trigger: 'corral fault no-leader -n two --for 5s',
      expectedOutput: /^ paused n1 /m,
      cleanup: ['corral fault heal --all -n two'],
    },
    { remedy: 'corral help *', trigger: 'corral help E_QQQQ', expectedOutput: /E_BUG/ },
    {
      remedy: 'corral help *',
      printedAs: 'corral help',
      trigger: 'corral help qqqqqq',
      expectedOutput: /Commands to boot a cluster:/,
    },
    {
      remedy: 'corral ls',
      environment: { CORRAL_NAME: 'gone' },
      trigger: 'corral status',
      expectedOutput: /^one /m,
    },
    {
      remedy: 'eval "$(corral env --unset)"',
      shellSetup: 'export CORRAL_NAME=gone',
      trigger: 'corral status',
      verify: 'corral status -n "${CORRAL_NAME-one}"',
    },
    {
      remedy: 'for node in *; do corral exec $node% -- systemctl start fleet.service; done',
      trigger: 'corral fleetctl -n two list-machines',
      cleanup: ['corral exec n1 -n two -- systemctl stop fleet.service'],
    },
    {
      remedy: 'corral exec *% -- systemctl restart *',
      setup: ['corral exec w1 -n one -- systemctl stop etcd2'],
      trigger: 'corral status -n one',
      verify: 'corral wait ready -n one',
    },
    {
      remedy: 'corral up *',
      printedAs: 'corral up',
      environment: { CORRAL_HOME: `${dir}/none` },
      trigger: 'corral ls',
      isDryRun: true,
      expectedOutput: /^would boot /m,
    },
    {
      remedy: 'corral down * --if-exists',
      trigger: 'corral down nowhere',
      expectedOutput: /^nothing to remove/m,
    },
    {
      remedy: 'corral reset%',
      setup: ['corral etcdctl -n one set /left behind'],
      trigger: 'corral up one',
      expectedOutput: /^reset one in /,
    },
    {
      remedy: 'corral logs* --unit *',
      trigger: 'corral logs n1 --unit nothing -n one',
      expectedOutput: /./,
    },
    {
      remedy: 'corral logs* --unit *',
      trigger: 'corral logs etcd2 -n one',
      expectedOutput: /^n1 /m,
    },
    {
      remedy: 'corral fault ls%',
      trigger: 'corral fault heal 99 -n one',
      expectedOutput: /^none$/m,
    },
    {
      remedy: 'corral fault partition * / *',
      trigger: 'corral fault partition -n one n1 n2',
      expectedOutput: /^DEGRADED/m,
      cleanup: [heal],
    },
    {
      remedy: 'corral status%',
      trigger: 'corral wait --for key/none --timeout 50ms -n one',
      expectedOutput: /^HEALTHY/m,
    },
    {
      remedy: 'corral shell *',
      trigger: 'corral ssh n1 -n one',
      expectedOutput: /^(you see the host's files.*\n)?$/,
    },
    { remedy: 'corral check run --workload *', trigger: `${check} one`, expectedOutput: /^PASS/m },
    {
      remedy: 'corral cloud-config check *',
      trigger: `corral check ${file}`,
      expectedOutput: /is valid/,
    },
    { remedy: 'corral start *', trigger: 'corral restart two', expectedOutput: /^HEALTHY/m },
    { remedy: 'corral etcdctl% put hello world', trigger: 'corral up one', expectedOutput: /^OK/ },
    {
      remedy: 'corral node inspect *',
      trigger: 'corral status n2',
      expectedOutput: /^role +central$/m,
    },
    {
      remedy: 'corral etcdctl% set /hello world',
      trigger: 'corral up two',
      expectedOutput: /^world/,
    },
    { remedy: 'corral status%', trigger: 'corral up two', expectedOutput: /^HEALTHY/m },
    {
      remedy: 'corral fault kill leader%',
      trigger: 'corral up two',
      expectedOutput: /^ killed n1/m,
      cleanup: ['corral fault heal --all -n two'],
    },
    {
      remedy: 'corral up *',
      trigger: 'corral up lone --preset easy --central 3 --workers 0',
      isDryRun: true,
      expectedOutput: /^would boot "lone" with 1 central node/m,
    },
    {
      remedy: 'corral up --runtime process',
      environment: { DOCKER_HOST: 'unix:///nowhere' },
      trigger: 'corral up --runtime docker',
      isDryRun: true,
      expectedOutput: /^would boot /m,
    },
    ...helpTextCases(repository),
    // Cases with killed, stopped or slowed nodes.
    {
      remedy: 'corral node start *',
      setup: killTwoMembers.slice(0, 1),
      trigger: 'corral exec n1 -n one -- true',
    },
    {
      remedy: 'corral fault heal *',
      setup: killTwoMembers,
      trigger: 'corral etcdctl -n one set /a b',
      cleanup: [heal],
    },
    {
      remedy: 'corral node start *',
      isNightly: true,
      setup: ['corral node stop n1 -n one', 'corral node stop n2 -n one'],
      trigger: 'corral node add --role central -n one',
      verify: 'corral etcdctl -n one set /a b',
    },
    {
      remedy: 'corral fault heal *',
      isNightly: true,
      setup: [...killTwoMembers, 'corral fault kill n3 -n one'],
      trigger: 'corral node add --role central -n one',
      verify: 'corral etcdctl -n one set /a b',
      cleanup: [heal, waitReady],
    },
    {
      remedy: 'corral fault heal --all%',
      setup: killTwoMembers,
      casesSharingSetup: [
        {
          remedy: 'corral status%',
          trigger: 'corral dev etcdctl -n one',
          expectedOutput: /^NO QUORUM[^]*fix: corral fault heal/m,
        },
      ],
      trigger: 'corral status one',
      verify: 'corral wait --for ready --timeout 10s -n one',
    },
    {
      remedy: 'corral fault heal --all%',
      isNightly: true,
      setup: ['corral fault slow n1:n2 --delay 1ms -n one'],
      trigger: `${check} -n one`,
    },
    {
      remedy: 'corral fault heal *',
      isNightly: true,
      setup: ['corral fault kill n1 -n one', 'corral node stop w1 -n one'],
      trigger: `${check} -n one`,
    },
    {
      remedy: 'corral node start *',
      isNightly: true,
      setup: ['corral node stop w1 -n one'],
      trigger: 'corral dev etcdctl w1 -n one',
      cleanup: ['corral dev --reset -n one'],
    },
    // Cases with a frozen store process.
    {
      remedy: 'corral wait --for ready%',
      setup: [signalStore('STOP')],
      trigger: 'corral status one',
      concurrentCommand: signalStore('CONT'),
    },
    {
      remedy: 'corral wait --for ready%',
      isNightly: true,
      setup: ['corral fault kill n2 -n one', 'corral fault kill n3 -n one', signalStore('STOP')],
      trigger: 'corral node add --role central -n one',
      concurrentCommand: `${signalStore('CONT')} && corral fault heal --all -n one`,
      verify: 'corral etcdctl -n one set /a b',
      cleanup: [waitReady],
    },
    // Cases in which the cluster `two` is stopped.
    {
      remedy: 'corral start *',
      setup: ['corral stop two'],
      casesSharingSetup: [
        {
          remedy: 'corral down *',
          trigger: 'corral node start n1 -n two',
          isDryRun: true,
          expectedOutput: /^would remove 1 node of two /m,
        },
      ],
      trigger: 'corral stop two',
      otherTriggers: [
        { trigger: 'corral exec n1 -n two -- true' },
        { trigger: 'corral env -n two' },
        { trigger: 'corral open two' },
        { trigger: 'corral status two' },
        { trigger: `${check} two` },
        { trigger: 'corral node start n1 -n two' },
        { trigger: 'corral up two --runtime docker' },
        { trigger: 'corral start two', cancelWith: /discovery/ },
      ],
      verify: 'corral exec n1 -n two -- true',
    },
    // Cases in which `corral up` requests a different configuration.
    {
      remedy: 'corral node add*',
      trigger: 'corral up one --workers 3',
      cleanup: ['corral node rm w2 -n one', 'corral node rm w3 -n one'],
    },
    {
      remedy: 'corral node rm *',
      trigger: 'corral up one --workers 0',
      cleanup: ['corral node add -n one'],
    },
    {
      remedy: 'corral node restart *',
      setup: [writeConfig(file, '# changed\\n')],
      trigger: `corral up two ${configFlag}`,
    },
    {
      remedy: 'corral logs *',
      setup: [writeConfig(file, missingCerts)],
      trigger: 'corral node restart n1 -n two',
      expectedOutput: /no such file/,
      cleanup: [writeConfig(file), 'corral node restart n1 -n two'],
    },
    {
      remedy: 'corral dev *',
      setup: [
        `mkdir -p ${nodeDevDir} && : > ${nodeDevDir}/etcd2.mjs`,
        'corral node restart n1 -n two',
      ],
      trigger: 'corral status two -o wide',
      expectedOutput: /^kv-raft \w+ is live on n1/m,
      cleanup: ['corral dev --reset -n two'],
    },
    {
      remedy: 'corral stop * && corral up *',
      setup: [writeConfig(`${dir}/my central.yaml`, '# another\\n')],
      trigger: `corral up two --cloud-config 'central=${dir}/my central.yaml'`,
    },
    {
      remedy: 'corral up *',
      printedAs: 'corral up * --recreate',
      trigger: `corral up two --workers 1 ${configFlag}`,
      isDryRun: true,
      expectedOutput: /^would remove "two".*\nwould boot "two"/m,
    },
    {
      remedy: 'corral up *',
      printedAs: 'corral up * --recreate --yes',
      trigger: `corral up two --recreate --central 1 --workers 0 ${configFlag}`,
      cancelWith: 'no',
      verify: 'corral exec n1 -n two -- true',
    },
    {
      remedy: 'corral up *',
      printedAs: 'corral up * OTHER-NAME',
      trigger: 'corral up two --workers 1',
      placeholders: { 'OTHER-NAME': 'three' },
      isDryRun: true,
      expectedOutput: /^would boot .*three/m,
    },
    {
      remedy: 'corral stop * && corral up * --enable-v3',
      setup: [
        writeConfig(legacyConfig, withoutV3),
        `corral up old --central 1 --workers 0 --cloud-config central=${legacyConfig}`,
      ],
      trigger: 'corral env --api v3 -n old',
      environment: { ETCDCTL_API: '3' },
      otherTriggers: [{ trigger: 'corral etcdctl -n old get a' }],
      cleanup: ['corral down old'],
    },
    {
      remedy: 'corral stop * && corral up * --failover *',
      trigger: 'corral up two --failover quick',
      verify: 'corral up two --failover quick',
    },
    {
      remedy: 'corral stop * && corral up * --set *',
      trigger: 'corral up two --set failover=etcd',
      verify: 'corral up two --set failover=etcd',
    },
    {
      remedy: 'ETCDCTL_API=3 corral etcdctl% *',
      setup: ['corral etcdctl -n two put color blue'],
      trigger: 'corral etcdctl -n two ls color',
      expectedOutput: /^color\n/,
    },
    // This case adds nodes to the cluster `two`. It comes after the cases that restart that
    // cluster, so that they have fewer nodes to restart.
    {
      remedy: 'for i in $(seq *); do * || break; done',
      trigger: 'corral check run --time 1s --rate 20 --faults pause -n two',
    },
    // Cases with a cluster that fails to boot or is corrupt.
    {
      remedy: 'corral up *',
      printedAs: 'corral up * --keep-on-failure',
      setup: [writeConfig(file, missingCerts)],
      trigger: `corral up bad --central 1 --workers 0 ${configFlag}`,
      expectedOutput: /no such file/,
      cleanup: ['corral down bad'],
    },
    {
      remedy: 'corral down *',
      setup: ['mkdir $CORRAL_HOME/clusters/torn', ': > $CORRAL_HOME/clusters/torn/plan.json'],
      trigger: 'corral status torn',
      verify: 'corral up torn --central 1 --workers 0 --dry-run',
    },
    {
      remedy: 'corral up *',
      isNightly: true,
      trigger: 'corral up three --central 1 --workers 0',
      cancelWith: /discovery/,
      otherRemedies: [{ remedy: 'corral ls', expectedOutput: /^one /m }],
      verify: 'corral env -n three',
    },
    {
      remedy: 'corral stop && corral up --enable-v3',
      isNightly: true,
      setup: [
        'corral down three',
        writeConfig(legacyConfig, withoutV3),
        `corral up three --central 1 --workers 0 --cloud-config central=${legacyConfig}`,
      ],
      shellSetup: 'eval "$(corral env -n three)"; export ETCDCTL_API=3',
      trigger: 'etcdctl get a',
      cleanup: ['corral down three'],
    },
    {
      remedy: 'corral ls',
      isNightly: true,
      trigger: `${check} --fresh -n three --central 1`,
      cancelWith: /running the workload/,
      isSubprocess: true,
      // The temporary cluster removes itself once its command has exited.
      verify: 'until ! corral ls -o name | grep -x three; do :; done',
    },
    {
      remedy: 'corral fault heal --all%',
      isNightly: true,
      trigger: 'corral check run --faults partition -n one',
      cancelWith: /faults on the leader/,
      verify: waitReady,
    },
    {
      remedy: 'corral node ls%',
      trigger: 'corral node add -n one',
      cancelWith: /^/,
      expectedOutput: /^w1 /m,
    },
    // A working tree whose store fails to start.
    {
      remedy: 'corral logs *',
      setup: [createBrokenTree(`${dir}/tree`, repository)],
      trigger: `corral dev kv-raft n1 -n two --from ${dir}/tree`,
      otherRemedies: [{ remedy: 'corral status -o wide%', expectedOutput: /./ }],
      expectedOutput: /./,
    },
    // A disk with too little free space.
    {
      remedy: 'corral up *',
      otherRemedies: [{ remedy: 'corral gc', expectedOutput: /^killed \d+ process/m }],
      trigger: `unshare -Urm true || exit 0; unshare -Urm sh -c 'mount -t tmpfs -o size=64m none ${dir} && CORRAL_HOME=${dir} corral up small --central 1 --workers 0' && exit 98`,
      skipReason: 'the host does not support user namespaces',
      placeholders: { ELSEWHERE: `${dir}/elsewhere` },
      expectedOutput: /^Ready/m,
      cleanup: [`CORRAL_HOME=${dir}/elsewhere corral down small --if-exists`],
    },
  ]);
}

function createBrokenTree(tree: string, repository: string): string {
  return [
    `rm -rf ${tree}`,
    `mkdir -p ${tree}/packages`,
    `ln -s ${repository}/packages/* ${tree}/packages`,
    `ln -s ${repository}/node_modules ${tree}`,
    `rm ${tree}/packages/kv-raft`,
    `mkdir -p ${tree}/packages/kv-raft/src`,
    `echo 'throw new Error("broken")' > ${tree}/packages/kv-raft/src/main.ts`,
  ].join(' && ');
}

/** Signals the store process of n1 directly, so that Corral records no fault. */
function signalStore(name: 'STOP' | 'CONT'): string {
  const json = 'corral node inspect n1 -n one -o json';
  return `kill -${name} $(${json} | grep -o '"pid":[0-9]*' | cut -d: -f2)`;
}

/** Cases for commands that `corral help ID` suggests. */
function helpTextCases(repository: string) {
  const program = 'tmp/program';
  const placeholders = { NODE: 'n1', FILE: program, COMPONENT: 'etcdctl', DIR: repository };
  const cases = [
    ['E_FAULT_UNAVAILABLE', 'corral fault --help', /partition/],
    ['E_PROGRAM_MISSING', 'corral exec NODE -- env', /^PATH=/m],
    ['E_PROGRAM_UNFIT', 'corral exec NODE -- ls -l FILE', /^-rw-/m],
    ['E_PROGRAM_UNFIT', 'corral exec NODE -- chmod +x FILE', /^/],
    ['E_DEV_TREE', 'corral dev COMPONENT --from DIR', /is installed on n1/],
    ['E_DEV_WORSE', 'corral dev --reset', /restored the installed etcd-client on/],
    ['E_BUG', 'corral version', /^corral /m],
  ] as const;
  return cases.map(([id, remedy, expectedOutput]) => ({
    remedy,
    setup: [`corral exec n1 -n two -- touch ${program}`],
    environment: { CORRAL_NAME: 'two' },
    trigger: `corral help ${id}`,
    placeholders,
    expectedOutput,
  }));
}
