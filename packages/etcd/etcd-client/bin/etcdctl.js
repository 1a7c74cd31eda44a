#!/usr/bin/env node
require('../../../../dist/programs/etcdctl/start.cjs');
