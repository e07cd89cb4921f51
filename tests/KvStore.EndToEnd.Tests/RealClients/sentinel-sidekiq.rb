# Sidekiq in Sentinel mode, for SentinelClientsSpec. Arguments: CA USER PASSWORD PORT... It adds jobs, which print ok.
require "sidekiq"
require "sidekiq/cli"

# The worker loads this file again, as its application.
unless defined?(Report)
  class Report
    include Sidekiq::Worker

    def perform
      $stdout.write("ok\n")
    end
  end

  $stdout.sync = true
  Redis.silence_deprecations = true
  ca, username, password, *ports = ARGV
  login = { username: username, password: password }
  Sidekiq.logger.level = Logger::ERROR
  Sidekiq::CLI.instance.parse(["--require", File.expand_path(__FILE__), "--environment", "production"])
  Sidekiq.redis = {
    url: "rediss://mymaster", ssl_params: { ca_file: ca }, **login,
    sentinels: ports.map { |port| { host: "127.0.0.1", port: port.to_i, **login } }
  }
  Thread.new do
    loop do
      sleep 0.1
      Report.perform_async
    rescue StandardError => error
      $stdout.write("#{error.inspect}\n")
    end
  end
  Sidekiq::CLI.instance.run
end
