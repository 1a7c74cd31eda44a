// Tests `--compose` on real nodes, with Docker Compose as the reference. The tests of the project run in order.
import { execFileSync, spawnSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { appendFileSync, cpSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Cluster } from '@corral/cluster';
import { nodeImageReference } from '@corral/images';
import { hasDocker, useNodeImage } from '@corral/cluster/testing';
import { reportNotTested } from '@corral/kit/testing';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { createTempHome, runInProcess } from '../run-cli.js';

const [home, dir] = [createTempHome(afterAll), createTempHome(afterAll)];
const project = `corral-test-${randomUUID().slice(0, 8)}`;
const image = `corral-test/compose:${project}`;
const password = 'never-print-this';
const file = join(dir, 'compose.yaml');
const hasCompose = spawnSync('docker', ['compose', 'version']).status === 0;
if (!hasCompose)
  reportNotTested('Compose files are not booted here: "docker compose" is not installed');

const docker = (...args: string[]): string =>
  execFileSync('docker', args, { cwd: dir, stdio: 'pipe' }).toString();

async function run(
  ...args: string[]
): Promise<{ readonly code: number | null; readonly output: string }> {
  const environment = {
    PATH: process.env['PATH'] ?? '',
    HOME: process.env['HOME'] ?? '',
    COMPOSE_PROFILES: 'full',
  };
  const { code, stdout, stderr } = await runInProcess(args, { home, cwd: dir, environment });
  return { code, output: args[0] === 'exec' && code === 0 ? stdout : `${stderr}${stdout}` };
}

async function corral(...args: string[]): Promise<string> {
  const { code, output } = await run(...args);
  if (code !== 0) throw new Error(output);
  return output;
}

const shell = (node: string, script: string): Promise<string> =>
  corral('exec', node, '--', 'docker', 'exec', '--user=0', node, 'sh', '-ec', script);

const waitForStatus = (pattern: RegExp): Promise<void> =>
  expect.poll(async () => (await run('status')).output, { timeout: 60_000 }).toMatch(pattern);

const countJobRuns = async (): Promise<number> =>
  (await corral('logs', 'n1')).split('the job runs').length - 1;

async function readTime(node: string, field: string): Promise<number> {
  const format = `--format={{.State.${field}}}`;
  return Date.parse((await corral('exec', node, '--', 'docker', 'inspect', format, node)).trim());
}

function writeProject(name: string, services: object): string {
  writeFileSync(join(dir, name), JSON.stringify({ services }));
  return join(dir, name);
}

/** Builds an image from the node image's programs, so that its architecture and libraries fit. */
function buildImage(): void {
  const script = `programs=$(which sh sed hostname cat ls grep sort stat getent perl)
    mkdir /var/db && echo from the image >/var/db/file && chown -R 70:71 /var/db
    echo db:x:70:71::/:/bin/sh >>/etc/passwd
    tar -ch $(ldd $programs | grep -o '/[^ :]*' | sort -u) /bin/sh /etc/passwd /usr/lib/*/perl-base /var/db --no-recursion /tmp 2>/dev/null`;
  const args = [
    'run',
    '--rm',
    '--network=none',
    '--entrypoint=sh',
    nodeImageReference(),
    '-c',
    script,
  ];
  const input = execFileSync('docker', args, { maxBuffer: 64 * 1024 * 1024 });
  execFileSync(
    'docker',
    ['import', '-c', 'VOLUME /var/db', '-c', 'ENV FROM_IMAGE=yes', '-', image],
    { input },
  );
}

const describeContainer = String.raw`exec 2>&1
cat -v /proc/1/cmdline; echo; sort -z /proc/1/environ | cat -v; echo; pwd
grep host.example /etc/hosts | sed 's/^[0-9.]*/ADDRESS/'; hostname -f
grep -E '^(Uid|Gid|Groups|CapBnd)' /proc/1/status; grep -E 'open files|core file' /proc/1/limits
perl -MIO::Socket::INET -e 'print IO::Socket::INET->new(LocalPort => 22, Listen => 1) ? qq(22 is free\n) : $!'
cd /proc/sys; cat kernel/hostname kernel/msgmax net/core/somaxconn
cd /sys/fs/cgroup; grep -sh . memory.max cpu.max memory/memory.limit_in_bytes cpu/cpu.cfs_quota_us
grep -oE ' /(conf|seed|var/db|scratch|inline|run/secrets/[a-z]*) r[ow]' /proc/1/mountinfo | sort
stat -fc '%n %T %b' /scratch /dev/shm
for path in /conf/* /seed/* /var/db/* /uploads/* /inline /run/secrets/*; do stat -c '%n %u:%g %a' $path; cat $path; done
stat -c '%n %u:%g %a' /var/db /seed /uploads
for name in etcd worker leader alias host.example extra ${project}-named ${project}-worker-2 \
  worker.${project}_default alias.${project}_default ${project}-named.${project}_default; do
  echo $name $(getent ahostsv4 $name | grep -c STREAM)
done`;

describe.runIf(hasCompose && (await hasDocker()))('--compose', { timeout: 300_000 }, () => {
  useNodeImage();

  beforeAll(() => {
    cpSync(join(import.meta.dirname, 'compose-project'), dir, { recursive: true });
    writeFileSync(
      join(dir, '.env'),
      `IMAGE=${image}\nPASSWORD=${password}\nCOMPOSE_PROJECT_NAME=${project}\n`,
    );
    buildImage();
  }, 120_000);

  afterAll(async () => {
    for (const name of Cluster.list(home)) await Cluster.attach(home, name).down();
    docker('rmi', '--force', image);
  }, 120_000);

  it('boots a project, and prints no secret', async () => {
    const dryRun = await corral('up', '--compose', file, '--dry-run');
    const json = await corral('up', '--compose', file, '--dry-run', '-o', 'json');
    const boot = await corral('up', '--compose', file, '--verbose');

    expect(dryRun).toContain('disk   /var/db, at /volumes/data on the node');
    expect(boot).toContain('5 containers: 1 healthy, 3 running, 1 completed');
    expect(boot).toContain('leader: bind /seed: it is writable');
    const outputs = [
      dryRun,
      json,
      boot,
      await corral('status', '-o', 'json'),
      await corral('node', 'inspect', 'leader'),
      await corral('logs'),
    ];
    expect(outputs.join()).not.toContain(password);
  });

  it('shows a container what Compose shows it', async () => {
    onTestFinished(() => void docker('compose', 'down', '--volumes'), 60_000);
    docker('compose', 'up', '--detach');
    const command = ['sh', '-c', describeContainer];

    const view = await corral('exec', 'leader', '--', 'docker', 'exec', 'leader', ...command);

    expect(view).toBe(docker('exec', `${project}-named`, ...command));
    expect(view).toContain(`TRICKY=a b\n'c' "d" $HOME $$ %H \\n $private_ipv4`);
    expect(view).toContain(`/run/secrets/renamed 0:0 404\n${password}`);
    expect(view).toContain('worker 2\n');
    expect(view).toContain('22 is free');
    expect(view).toContain('ADDRESS\thost.example host\n');
    expect(view).toContain(
      '/uploads/file 70:71 644\nfrom the image\n/uploads/job 0:0 644\nfrom the job',
    );
  });

  it('shows a write through each mount of the same file', async () => {
    const script = 'echo edited >/seed/file; cat /seed-file; echo initial >/seed/file';

    expect(await shell('leader', script)).toBe('edited\n');
    await corral('exec', 'leader', '--', 'sync', '--file-system', '/volumes');
  });

  it('has started the containers in order', async () => {
    const times = [
      Number(await shell('etcd', 'stat -c %.3Y /tmp/checked')) * 1_000,
      await readTime('n1', 'StartedAt'),
      await readTime('n1', 'FinishedAt'),
      await readTime('leader', 'StartedAt'),
    ];

    expect(times).toEqual(times.filter(Boolean).sort((a, b) => a - b));
  });

  it('loses unsynced data everywhere, and reboots without its dependencies', async () => {
    await corral('fault', 'kill', 'etcd,n1');
    await shell('leader', 'for dir in /var/db /seed /tmp /uploads; do echo $dir >$dir/new; done');

    const fault = await corral('fault', 'power-loss', 'leader');
    await corral('node', 'start', 'leader');

    expect(fault).not.toContain('misses');
    await expect
      .poll(() => shell('leader', 'cat /var/db/* /seed/* /uploads/* /tmp/new || true'), {
        timeout: 60_000,
      })
      .toBe('from the image\ninitial\nfrom the image\nfrom the job\n');
    expect(existsSync(join(dir, 'seed/new'))).toBe(false);
    await waitForStatus(/^DEGRADED +5 containers: etcd n1 killed, 3 running/m);
  });

  it('does not repeat a job when its node reboots', async () => {
    await corral('fault', 'heal', '--all');

    await waitForStatus(/^UP .*1 completed/m);
    expect(await countJobRuns()).toBe(1);
  });

  it("never takes a role for Corral's own etcd node", async () => {
    await expect(corral('fault', 'kill', 'follower')).rejects.toThrow(
      'which of your services is the follower',
    );
  });

  it('applies the restart policies', async () => {
    await corral('fault', 'kill', 'leader', '--unit', 'leader');
    await corral('fault', 'kill', 'worker-1', '--unit', 'worker');

    await waitForStatus(/^leader +leader +failed +0 [^]*^worker-1 +worker +running +1 /m);
  });

  it('applies an edit after a stop, and keeps the data', async () => {
    for (const node of ['etcd', 'worker-1'])
      await shell(node, 'echo volume >/var/db/file; echo layer >/tmp/kept');
    expect(await corral('up')).toContain('Unchanged');
    writeFileSync(
      file,
      readFileSync(file, 'utf8').replace('restart: always', 'environment: [EDIT=edited]'),
    );

    const { output } = await run('up');
    await corral('stop');
    await corral('up');

    expect(output).toContain('the definition or image of worker-1 worker-2');
    expect(output).toContain(`corral stop default && corral up default --compose ${file}  #`);
    expect(await shell('worker-1', 'echo $EDIT; cat /var/db/file; ls /tmp')).toBe(
      'edited\nvolume\n',
    );
    expect(await shell('etcd', 'cat /var/db/file /tmp/kept')).toBe('volume\nlayer\n');
    expect(await corral('logs', 'etcd')).toContain('got USR1');
    expect(await countJobRuns()).toBe(1);
  });

  it('stops a container before those that it depends on', async () => {
    await corral('stop');
    await corral('start');

    expect(await readTime('leader', 'FinishedAt')).toBeLessThan(
      await readTime('etcd', 'FinishedAt'),
    );
  });

  it('starts over after a reset', async () => {
    await corral('reset', '--yes');

    expect(await shell('etcd', 'cat /var/db/file; ls /tmp')).toBe(
      'from the image\nchecked\nhealthy\n',
    );
    expect(await countJobRuns()).toBe(2);
    expect(await shell('leader', 'cat /uploads/*')).toBe('from the image\nfrom the job\n');
  });

  it('fails if an edit breaks a service, and keeps the cluster', async () => {
    writeFileSync(
      file,
      readFileSync(file, 'utf8').replace('environment: [EDIT=edited]', 'command: sh -c false'),
    );
    await corral('stop');

    await expect(corral('up')).rejects.toThrow(/failed services[^]*worker-1 worker-2 failed/);

    expect(await shell('etcd', 'cat /var/db/file')).toBe('from the image\n');
    await corral('down', 'default');
    expect(docker('volume', 'ls', '-q', `--filter=label=io.corral.home=${home}`)).toBe('');
  });

  it('rejects an unknown target before it boots', async () => {
    const { output } = await run(
      'check',
      'run',
      '--client=cat',
      `--out=${dir}/none`,
      '--compose',
      file,
      '--unit=typo',
    );

    expect(output).toContain('choose among these services: etcd, leader, worker');
    expect(output).not.toContain('booting');
  });

  const idle = { image, command: 'perl -e sleep', init: true };

  it('mounts an inline config where a copy is impossible', async () => {
    const configs = [{ source: 'inline', target: '/var/a b&c/inline' }];
    const job = { image, configs, command: ['cat', '/var/a b&c/inline'] };
    const services = {
      copied: job,
      hidden: { ...job, tmpfs: ['/var/a b&c'] },
      locked: { ...job, read_only: true },
    };
    const content = { services, configs: { inline: { content: 'the text\n' } } };
    writeFileSync(join(dir, 'configs.json'), JSON.stringify(content));

    await corral('up', 'configs', '--compose', join(dir, 'configs.json'));

    expect((await corral('logs', '-n', 'configs')).match(/the text/g)).toHaveLength(3);
    await corral('down', 'configs');
  });

  it("builds an image from another service's current image, for one platform, under Compose's names", async () => {
    const [base, app] = ['base', 'app'].map((name) => `${project}_${name}`) as [string, string];
    onTestFinished(() => void docker('rmi', '--force', base, app));
    appendFileSync(join(dir, '.env'), 'COMPOSE_COMPATIBILITY=true\n');
    writeFileSync(join(dir, 'app.Dockerfile'), `FROM ${base}\nENV APP=1\n`);
    writeFileSync(join(dir, 'base.Dockerfile'), `FROM ${image}\nENV CODE=new\n`);
    docker('tag', image, base);
    // Only the engine's own platform can be built, because the base image has no other.
    const platforms = ['linux/amd64', 'linux/arm64'];
    const build = (name: string) => ({
      context: 'conf',
      dockerfile: `../${name}.Dockerfile`,
      platforms,
    });
    const services = {
      app: { build: build('app'), command: `sh -c 'echo code: $$CODE; getent hosts ${app}_1'` },
      base: { build: build('base'), deploy: { replicas: 0 } },
    };

    await corral('up', 'built', '--compose', writeProject('built.json', services));

    expect(await corral('logs', '-n', 'built')).toContain('code: new');
    await corral('down', 'built');
  });

  it.each([
    ['a broken file', { db: { image, port: 1 } }, /Compose cannot read .*port/],
    [
      'a bad value without quoting it',
      { db: { image, environment: { A: 'x${' } } },
      /environment.A[^{]*$/,
    ],
    [
      'an image for another platform',
      { db: { image, platform: 'linux/s390x', pull_policy: 'never' } },
      /no such image for linux/,
    ],
    ['a missing image', { db: { image: `${image}-x`, pull_policy: 'never' } }, /has no such image/],
    [
      'a failing job',
      {
        job: { image, command: 'sh -c "echo no schema; exit 3"' },
        db: { ...idle, depends_on: { job: { condition: 'service_completed_successfully' } } },
      },
      /the job job has exited with code 3[^]*no schema/,
    ],
    [
      'a service that never gets healthy',
      { db: { ...idle, healthcheck: { test: 'echo refused; exit 1', interval: '100ms' } } },
      /the service db is unhealthy[^]*exited with 1: refused/,
    ],
    [
      "a limit above the node's",
      { db: { ...idle, ulimits: { rtprio: 99 } } },
      /db cannot be created[^]*ulimits.rtprio is 99, but the node's hard limit is 0/,
    ],
    [
      'a setting that Docker rejects',
      { db: { ...idle, working_dir: 'relative' } },
      /db cannot be created[^]*absolute path/,
    ],
  ])('explains %s, and leaves nothing behind', async (_, services, message) => {
    const { code, output } = await run(
      'up',
      'bad',
      '--compose',
      writeProject('bad.json', services),
    );

    expect(output).toMatch(message);
    expect(code).not.toBe(0);
    expect(Cluster.list(home)).not.toContain('bad');
    const filters = [
      `--filter=label=io.corral.home=${home}`,
      '--filter=label=io.corral.cluster=bad',
    ];
    expect(docker('ps', '-aq', ...filters) + docker('volume', 'ls', '-q', ...filters)).toBe('');
  });

  it("passes a service that syncs a file outside its volumes, and repeats the project's warnings", async () => {
    const server = `use IO::File; use IO::Socket::INET; $SIG{PIPE} = 'IGNORE';
      $server = IO::Socket::INET->new(LocalPort => 8000, Listen => 64, ReuseAddr => 1) or die;
      while ($client = $server->accept) {
        open my $file, '+>>', '/tmp/ids';
        if (<$client> =~ /(\\d+)/) { syswrite $file, "$1 "; $file->sync or die } else { seek $file, 0, 0; print $client readline($file) }
        print $client 'ok'; close $client;
      }`;
    const client = `require('readline').createInterface({ input: process.stdin }).on('line', (line) => {
      const { id, op, value, node, addresses } = JSON.parse(line);
      const respond = (type, value) => console.log(JSON.stringify({ id, type, value }));
      if (op !== 'add' && op !== 'read') return respond('unsupported');
      let text = '';
      require('net').connect(...addresses[node][8000].split(':').reverse()).on('data', (data) => (text += data)).on('error', () => {})
        .on('close', () => respond(text.endsWith('ok') ? 'ok' : 'unknown', text.split(' ').slice(0, -1))).write(value + '\\n');
    });`;
    writeFileSync(join(dir, 'client.cjs'), client);
    const faults = [{ kind: 'power-loss', nodes: ['db'], atMs: 0 }];
    writeFileSync(
      join(dir, 'faults.json'),
      JSON.stringify({ version: 1, rounds: [{ restMs: 2_000, holdMs: 0, faults }] }),
    );
    const db = {
      ...idle,
      command: ['perl', '-e', server.replaceAll('$', '$$$$')],
      ports: ['8000', '53/udp'],
    };
    const flags = [
      '--compose',
      writeProject('db.json', { db, ui: { ...idle, profiles: ['full'] } }),
      '--unit=db',
      '--clients=1',
      `--schedule=${dir}/faults.json`,
    ];

    const output = await corral(
      'check',
      'run',
      '--client=node client.cjs',
      `--out=${dir}/results`,
      ...flags,
    );

    expect(output).toContain('targets: db; not covered: ui');
    expect(output).toMatch(/^PASS[^]*warning +db: port 53\/udp/m);
    expect(readFileSync(join(dir, 'results/repro.sh'), 'utf8')).toMatch(
      /marker=db.json[^]*PROFILES=full[^]* --compose db.json /,
    );
  });

  it('checks an application with a probe, and does not repair a container that exits by itself', async () => {
    const toCommand = (script: string) => [
      'perl',
      '-MIO::Socket::INET',
      '-e',
      script.replaceAll('$', '$$$$'),
    ];
    const serve = (body: string) =>
      toCommand(`$SIG{PIPE} = 'IGNORE';
        $server = IO::Socket::INET->new(LocalPort => 8000, Listen => 64, ReuseAddr => 1) or die;
        while ($client = $server->accept) { 1 while <$client> =~ /\\S/; ${body}; print $client "HTTP/1.0 200 OK\\r\\n\\r\\n"; close $client }`);
    const services = {
      db: { ...idle, command: serve(''), volumes: ['files:/files'], restart: 'always' },
      backup: { ...idle, volumes: ['files:/files:ro'] },
      web: {
        ...idle,
        entrypoint: ['sh', '-c', '"$$@"', 'web'],
        command: serve('IO::Socket::INET->new("db:8000") or die "lost the database\\n"'),
        depends_on: ['db'],
      },
    };
    const project = join(dir, 'app.json');
    writeFileSync(project, JSON.stringify({ services, volumes: { files: {} } }));
    const check = (out: string, ...flags: string[]) =>
      run(
        'check',
        'run',
        `--compose=${project}`,
        '--probe=http://web:8000/',
        `--out=${dir}/${out}`,
        '--shrink-time=0s',
        ...flags,
      );
    const faults = [{ kind: 'power-loss', nodes: ['backup', 'db', 'web'], atMs: 0 }];
    writeFileSync(
      join(dir, 'all.json'),
      JSON.stringify({ version: 1, rounds: [{ restMs: 3_000, holdMs: 0, faults }] }),
    );

    const dryRun = await corral('up', 'app', `--compose=${project}`, '--dry-run');
    const passed = await check('passed', '--unit=backup,db,web', `--schedule=${dir}/all.json`);
    const failed = await check('failed', '--unit=db', '--faults=kill-unit');

    expect(dryRun).toContain('  group  db\n');
    expect(passed.output).toMatch(/^PASS .*no data was checked[^]* power-loss /m);
    expect(failed.output).toMatch(
      /^FAIL .*after kill-unit db: web exited .*"restart" policy.*lost the database/m,
    );
    expect(readFileSync(join(dir, 'failed/logs/web.log'), 'utf8')).toContain('lost the database');
    expect(readFileSync(join(dir, 'failed/timeline.html'), 'utf8')).toMatch(
      /<td>db<td>crash<td>[^]*<title>backup<\/title>/,
    );
    expect(await run('check', 'report', join(dir, 'passed'))).toMatchObject({ code: 0 });
    expect(readFileSync(join(dir, 'failed/repro.sh'), 'utf8')).toContain(
      '--probe http://web:8000/ --unit db.service',
    );
  });
});
