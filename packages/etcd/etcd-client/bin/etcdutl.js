#!/usr/bin/env node
require('../dist/etcdutl/launch-main.cjs');
