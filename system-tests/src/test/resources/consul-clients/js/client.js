const Consul = require('consul');
const [host, port] = process.env.CONSUL_HTTP_ADDR.split(':');
const consul = new Consul({ host, port });
(async () => {
  await consul.agent.service.register({ name: 'js', id: 'js-1', port: 81, check: { ttl: '30s' } });
  const watch = consul.watch({ method: consul.health.service, options: { service: 'js', passing: true } });
  watch.on('change', async found => {
    if (found.length === 0) return consul.agent.check.pass('service:js-1');
    watch.end();
    await consul.agent.service.deregister('js-1');
    console.log('watched', found[0].Service.Port);
  });
})();
