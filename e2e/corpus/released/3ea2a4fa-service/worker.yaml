#cloud-config
write_files:
  - path: /opt/app.cjs
    content: |
      // Keeps its data in memory, so every restart loses acknowledged writes.
      const { existsSync, writeFileSync } = require('node:fs');
      // These files exist only for `corrupt` faults.
      if (existsSync('/srv/data'))
        for (const name of ['a.log', 'b.log', 'c.index'])
          writeFileSync(`/srv/data/${name}`, 'x'.repeat(4096), { flush: true });
      const ids = [];
      const registers = new Map();
      const handlers = {
        setup: () => null,
        add: ({ value }) => ids.push(value),
        read: ({ key }) => (key === undefined ? ids : (registers.get(key) ?? null)),
        'read-copy': () => ids,
        write: ({ key, value }) => registers.set(key, value).size,
        cas: ({ key, expected, value }) => registers.get(key) === expected && registers.set(key, value).has(key),
      };
      require('node:http').createServer(({ url }, response) => {
        const request = JSON.parse(decodeURIComponent(url.slice(1)));
        response.end(JSON.stringify(handlers[request.op](request)));
      }).listen(8000, process.env.HOST, () => console.log('listening'));
coreos:
  units:
    - name: app.service
      command: start
      content: |
        [Service]
        Environment=HOST=$private_ipv4
        ExecStart=/usr/bin/env node /opt/app.cjs
