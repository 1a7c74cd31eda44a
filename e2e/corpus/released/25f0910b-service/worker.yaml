#cloud-config
write_files:
  - path: /opt/app.cjs
    content: |
      // Stores the IDs that were added through this node, both in a file and in memory.
      const { appendFileSync, existsSync, readFileSync } = require('node:fs');
      const file = '/var/lib/ids';
      const hasRestarted = existsSync(file);
      appendFileSync(file, '');
      const inMemory = [];
      require('node:http').createServer(({ url }, response) => {
        const id = url.slice(1);
        if (id !== '') {
          appendFileSync(file, `${id}\n`);
          inMemory.push(Number(id));
        }
        const inFile = readFileSync(file, 'utf8').split('\n').slice(0, -1).map(Number);
        const needsRepair = hasRestarted && !existsSync('/var/lib/repaired');
        response.end(JSON.stringify({ inFile, inMemory, needsRepair }));
      }).listen(8000, process.env.HOST, () => console.log('listening'));
coreos:
  units:
    - name: app.service
      command: start
      content: |
        [Service]
        Environment=HOST=$private_ipv4
        ExecStart=/usr/bin/env node /opt/app.cjs
