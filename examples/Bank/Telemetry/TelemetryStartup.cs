using OpenTelemetry;
using OpenTelemetry.Metrics;
using OpenTelemetry.Trace;

[assembly: HostingStartup(typeof(Bank.Telemetry.TelemetryStartup))]

namespace Bank.Telemetry;

/// <summary>Sends traces, metrics and logs to an OpenTelemetry collector, if Aspire or the environment names one.</summary>
public sealed class TelemetryStartup : IHostingStartup
{
    public void Configure(IWebHostBuilder builder) => builder.ConfigureServices((host, services) =>
    {
        if (string.IsNullOrEmpty(host.Configuration["OTEL_EXPORTER_OTLP_ENDPOINT"])) return;
        services.AddOpenTelemetry()
            .WithTracing(traces => traces
                .AddAspNetCoreInstrumentation(requests => requests.Filter = http => http.Request.Path != "/health")
                .AddSource("KvStore.Client", "KvStore.Persistence"))
            .WithMetrics(metrics => metrics.AddAspNetCoreInstrumentation().AddMeter("KvStore.Client", "KvStore.Persistence"))
            .UseOtlpExporter();
    });
}
