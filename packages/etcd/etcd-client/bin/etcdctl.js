#!/usr/bin/env node
require('../dist/etcdctl/launch-main.cjs');
