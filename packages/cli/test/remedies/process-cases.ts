// Test cases for the remedies that errors and hints suggest for process nodes.
import { listCases } from './known.js';

const storeConfig = [
  '#cloud-config',
  'coreos:',
  '  etcd2:',
  '    listen-client-urls: http://0.0.0.0:2379',
  '    advertise-client-urls: http://$private_ipv4:2379',
  '',
].join('\\n');
/** Settings that prevent the store from starting, because these files do not exist. */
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
 * Boots two clusters, so that a command without a name selects neither. `one` has three central
 * nodes and a worker, and `two` has one central node with a custom cloud-config. Each case leaves
 * both as it found them.
 */
export function bootLines(dir: string): readonly string[] {
  const file = configPath(dir);
  const upTwo = 'corral up two --central 1 --workers 0';
  const boot = `${writeConfig(file, withoutV3)} && ${upTwo} --cloud-config central=${file}`;
  return ['corral up one --workers 1', boot];
}

/** The cases write their files to `dir`. */
export function processCases(dir: string, repository: string) {
  const file = configPath(dir);
  const configFlag = `--cloud-config central=${file}`;
  const legacyConfig = `${dir}/old.yaml`;
  const heal = 'corral fault heal --all -n one';
  const killTwoMembers = ['corral fault kill n1 -n one', 'corral fault kill n2 -n one'];
  const check = 'corral check run --time 1s --rate 20 --faults none';
  return listCases([
    // Cases on the clusters as they were booted.
    {
      advice: 'corral ls',
      raise: 'corral status -n nowhere',
      shows: /^one +process .*\ntwo +process /m,
    },
    {
      advice: 'corral up *',
      raise: 'corral status -n nowhere',
      isDry: true,
      shows: /^would boot /m,
    },
    {
      advice: 'corral help *',
      raise: 'corral status -n nowhere',
      shows: /^E_UNKNOWN_CLUSTER {2}\(exit code 3\)/,
    },
    {
      advice: 'corral cloud-config check *',
      raise: `corral cloud-config plan ${dir}`,
      shows: /is valid/,
    },
    {
      advice: 'corral fault pause * --for 5s%',
      raise: 'corral fault no-leader -n two --for 5s',
      shows: /^ paused n1 /m,
      after: ['corral fault heal --all -n two'],
    },
    { advice: 'corral help *', raise: 'corral help E_QQQQ', shows: /E_BUG/ },
    {
      advice: 'corral help *',
      line: 'corral help',
      raise: 'corral help qqqqqq',
      shows: /Commands:/,
    },
    {
      advice: 'corral ls',
      environment: { CORRAL_NAME: 'gone' },
      raise: 'corral status',
      shows: /^one /m,
    },
    {
      advice: 'eval "$(corral env --unset)"',
      shell: 'export CORRAL_NAME=gone',
      raise: 'corral status',
      then: 'corral status -n "${CORRAL_NAME-one}"',
    },
    {
      advice: 'for node in *; do corral exec $node% -- systemctl start fleet.service; done',
      raise: 'corral fleetctl -n two list-machines',
      after: ['corral exec n1 -n two -- systemctl stop fleet.service'],
    },
    {
      advice: 'corral up *',
      line: 'corral up',
      environment: { CORRAL_HOME: `${dir}/none` },
      raise: 'corral ls',
      isDry: true,
      shows: /^would boot /m,
    },
    {
      advice: 'corral down * --if-exists',
      raise: 'corral down nowhere',
      shows: /^nothing to remove/m,
    },
    {
      advice: 'corral reset%',
      state: ['corral etcdctl -n one set /left behind'],
      raise: 'corral up one',
      shows: /^reset one in /,
    },
    { advice: 'corral logs* --unit *', raise: 'corral logs n1 --unit nothing -n one', shows: /./ },
    { advice: 'corral logs* --unit *', raise: 'corral logs etcd2 -n one', shows: /^n1 /m },
    { advice: 'corral fault ls%', raise: 'corral fault heal 99 -n one', shows: /^none$/m },
    {
      advice: 'corral fault partition * / *',
      raise: 'corral fault partition -n one n1 n2',
      shows: /^DEGRADED/m,
      after: [heal],
    },
    {
      advice: 'corral status%',
      raise: 'corral wait --for key/none --timeout 50ms -n one',
      shows: /^HEALTHY/m,
    },
    { advice: 'corral shell *', raise: 'corral ssh n1 -n one', shows: /^$/ },
    { advice: 'corral check run --workload *', raise: `${check} one`, shows: /^PASS/m },
    { advice: 'corral cloud-config check *', raise: `corral check ${file}`, shows: /is valid/ },
    { advice: 'corral start *', raise: 'corral restart two', shows: /^HEALTHY/m },
    { advice: 'corral etcdctl% put hello world', raise: 'corral up one', shows: /^OK/ },
    { advice: 'corral node inspect *', raise: 'corral status n2', shows: /^role +central$/m },
    { advice: 'corral etcdctl% set /hello world', raise: 'corral up two', shows: /^world/ },
    { advice: 'corral status%', raise: 'corral up two', shows: /^HEALTHY/m },
    {
      advice: 'corral fault kill leader%',
      raise: 'corral up two',
      shows: /^ killed n1/m,
      after: ['corral fault heal --all -n two'],
    },
    {
      advice: 'corral up *',
      raise: 'corral up lone --preset easy --central 3 --workers 0',
      isDry: true,
      shows: /^would boot "lone" with 1 central node/m,
    },
    {
      advice: 'corral up --runtime process',
      environment: { DOCKER_HOST: 'unix:///nowhere' },
      raise: 'corral up --runtime docker',
      isDry: true,
      shows: /^would boot /m,
    },
    // Commands that `corral help` suggests for an error.
    ...helpTextCases(repository),
    // Cases with missing nodes.
    {
      advice: 'corral node start *',
      state: killTwoMembers.slice(0, 1),
      raise: 'corral exec n1 -n one -- true',
    },
    {
      advice: 'corral fault heal *',
      state: killTwoMembers,
      raise: 'corral etcdctl -n one set /a b',
      after: [heal],
    },
    {
      advice: 'corral node start *',
      state: ['corral node stop n1 -n one', 'corral node stop n2 -n one'],
      raise: 'corral node add --role central -n one',
      then: 'corral etcdctl -n one set /a b',
    },
    {
      advice: 'corral fault heal *',
      state: [...killTwoMembers, 'corral fault kill n3 -n one'],
      raise: 'corral node add --role central -n one',
      then: 'corral etcdctl -n one set /a b',
    },
    {
      advice: 'corral fault heal --all%',
      state: killTwoMembers,
      before: [
        {
          advice: 'corral status%',
          raise: 'corral dev etcdctl -n one',
          shows: /^NO QUORUM[^]*fix: corral fault heal/m,
        },
      ],
      raise: 'corral status one',
      then: 'corral wait --for ready --timeout 10s -n one',
    },
    {
      advice: 'corral fault heal --all%',
      state: ['corral fault slow n1:n2 --delay 1ms -n one'],
      raise: `${check} -n one`,
    },
    {
      advice: 'corral fault heal *',
      state: ['corral fault kill n1 -n one', 'corral node stop w1 -n one'],
      raise: `${check} -n one`,
    },
    {
      advice: 'corral node start *',
      state: ['corral node stop w1 -n one'],
      raise: 'corral dev etcdctl w1 -n one',
      after: ['corral dev --reset -n one'],
    },
    // Cases with a frozen store process.
    {
      advice: 'corral wait --for ready%',
      state: [signalStore('STOP')],
      raise: 'corral status one',
      meanwhile: signalStore('CONT'),
    },
    {
      advice: 'corral wait --for ready%',
      state: ['corral fault kill n2 -n one', 'corral fault kill n3 -n one', signalStore('STOP')],
      raise: 'corral node add --role central -n one',
      meanwhile: `${signalStore('CONT')} && corral fault heal --all -n one`,
      then: 'corral etcdctl -n one set /a b',
    },
    // Cases in which `two` is stopped.
    {
      advice: 'corral start *',
      state: ['corral stop two'],
      before: [
        {
          advice: 'corral down *',
          raise: 'corral node start n1 -n two',
          isDry: true,
          shows: /^would remove 1 node of two /m,
        },
      ],
      raise: 'corral stop two',
      same: [
        { raise: 'corral exec n1 -n two -- true' },
        { raise: 'corral env -n two' },
        { raise: 'corral open two' },
        { raise: 'corral status two' },
        { raise: `${check} two` },
        { raise: 'corral node start n1 -n two' },
        { raise: 'corral up two --runtime docker' },
        { raise: 'corral start two', by: /discovery/ },
      ],
      then: 'corral exec n1 -n two -- true',
    },
    // Cases in which `corral up` requests a different configuration.
    {
      advice: 'corral node add*',
      raise: 'corral up one --workers 3',
      after: ['corral node rm w2 -n one', 'corral node rm w3 -n one'],
    },
    {
      advice: 'corral node rm *',
      raise: 'corral up one --workers 0',
      after: ['corral node add -n one'],
    },
    {
      advice: 'corral node restart *',
      state: [writeConfig(file, '# changed\\n')],
      raise: `corral up two ${configFlag}`,
    },
    {
      advice: 'corral logs *',
      state: [writeConfig(file, missingCerts)],
      raise: 'corral node restart n1 -n two',
      same: [{ raise: 'corral status two' }],
      shows: /no such file/,
      after: [writeConfig(file), 'corral node restart n1 -n two'],
    },
    {
      advice: 'corral dev *',
      state: [
        `mkdir -p ${nodeDevDir} && : > ${nodeDevDir}/etcd2.mjs`,
        'corral node restart n1 -n two',
      ],
      raise: 'corral status two -o wide',
      shows: /^kv-raft \w+ is live on n1/m,
      after: ['corral dev --reset -n two'],
    },
    {
      advice: 'corral stop * && corral up *',
      state: [writeConfig(`${dir}/my central.yaml`, '# another\\n')],
      raise: `corral up two --cloud-config 'central=${dir}/my central.yaml'`,
    },
    {
      advice: 'corral up *',
      line: 'corral up * --recreate',
      raise: `corral up two --workers 1 ${configFlag}`,
      isDry: true,
      shows: /^would remove "two".*\nwould boot "two"/m,
    },
    {
      advice: 'corral up *',
      line: 'corral up * --recreate --yes',
      raise: `corral up two --recreate --central 1 --workers 0 ${configFlag}`,
      by: 'no',
      then: 'corral exec n1 -n two -- true',
    },
    {
      advice: 'corral up *',
      line: 'corral up * OTHER-NAME',
      raise: 'corral up two --workers 1',
      fill: { 'OTHER-NAME': 'three' },
      isDry: true,
      shows: /^would boot .*three/m,
    },
    {
      advice: 'corral stop * && corral up * --enable-v3',
      state: [
        writeConfig(legacyConfig, withoutV3),
        `corral up old --central 1 --workers 0 --cloud-config central=${legacyConfig}`,
      ],
      raise: 'corral env --api v3 -n old',
      environment: { ETCDCTL_API: '3' },
      same: [{ raise: 'corral etcdctl -n old get a' }],
      after: ['corral down old'],
    },
    {
      advice: 'corral stop * && corral up * --failover *',
      raise: 'corral up two --failover quick',
      then: 'corral up two --failover quick',
    },
    {
      advice: 'corral stop * && corral up * --set *',
      raise: 'corral up two --set max-txn-ops=5',
      then: 'corral up two --set max-txn-ops=5',
    },
    {
      advice: 'ETCDCTL_API=3 corral etcdctl% *',
      state: ['corral etcdctl -n two put color blue'],
      raise: 'corral etcdctl -n two ls color',
      shows: /^color\n/,
    },
    // This case adds nodes to `two`. It comes last, because the cases above would restart those
    // nodes too.
    {
      advice: 'for i in $(seq *); do * || break; done',
      raise: 'corral check run --time 1s --rate 20 --faults pause -n two',
    },
    // Cases with a cluster that fails to boot or is corrupt.
    {
      advice: 'corral up *',
      line: 'corral up * --keep-on-failure',
      state: [writeConfig(file, missingCerts)],
      raise: `corral up bad --central 1 --workers 0 ${configFlag}`,
      shows: /no such file/,
      after: ['corral down bad'],
    },
    {
      advice: 'corral down *',
      state: ['mkdir $CORRAL_HOME/clusters/torn', ': > $CORRAL_HOME/clusters/torn/plan.json'],
      raise: 'corral status torn',
      then: 'corral up torn --central 1 --workers 0 --dry-run',
    },
    {
      advice: 'corral up *',
      raise: 'corral up three --central 1 --workers 0',
      by: /discovery/,
      beside: [{ advice: 'corral ls', shows: /^one /m }],
      then: 'corral env -n three',
    },
    {
      advice: 'corral stop && corral up --enable-v3',
      state: [
        'corral down three',
        writeConfig(legacyConfig, withoutV3),
        `corral up three --central 1 --workers 0 --cloud-config central=${legacyConfig}`,
      ],
      shell: 'eval "$(corral env -n three)"; export ETCDCTL_API=3',
      raise: 'etcdctl get a',
      after: ['corral down three'],
    },
    {
      advice: 'corral down *',
      raise: `${check} --fresh -n three --central 1`,
      by: /running the workload/,
      isProcess: true,
      then: 'corral down three --if-exists',
    },
    {
      advice: 'corral fault heal --all%',
      raise: 'corral check run --faults partition -n one',
      by: /faults on the leader/,
      then: 'corral wait --for ready -n one',
    },
    { advice: 'corral node ls%', raise: 'corral node add -n one', by: /^/, shows: /^w1 /m },
    // A working tree whose store fails to start.
    {
      advice: 'corral logs *',
      state: [createBrokenTree(`${dir}/tree`, repository)],
      raise: `corral dev kv-raft n1 -n two --from ${dir}/tree`,
      beside: [{ advice: 'corral status -o wide%', shows: /./ }],
      shows: /./,
    },
    // A disk with too little free space.
    {
      advice: 'corral up *',
      beside: [{ advice: 'corral gc', shows: /^killed \d+ process/m }],
      raise: `unshare -Urm true || exit 0; unshare -Urm sh -c 'mount -t tmpfs -o size=64m none ${dir} && CORRAL_HOME=${dir} corral up small --central 1 --workers 0' && exit 98`,
      unless: 'the host does not support user namespaces',
      fill: { ELSEWHERE: `${dir}/elsewhere` },
      shows: /^Ready/m,
      after: [`CORRAL_HOME=${dir}/elsewhere corral down small --if-exists`],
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

/** Cases for commands that only `corral help ID` suggests, not the errors themselves. */
function helpTextCases(repository: string) {
  const program = '/tmp/program';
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
    advice: remedy,
    state: [`corral exec n1 -n two -- touch ${program}`],
    environment: { CORRAL_NAME: 'two' },
    raise: `corral help ${id}`,
    fill: placeholders,
    shows: expectedOutput,
  }));
}
