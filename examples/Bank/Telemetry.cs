using OpenTelemetry;
using OpenTelemetry.Metrics;
using OpenTelemetry.Trace;

namespace Bank;

internal static class Telemetry
{
    /// <summary>Sends traces, metrics and logs to an OpenTelemetry collector, if Aspire or the environment names one.</summary>
    public static void AddTelemetry(this WebApplicationBuilder builder)
    {
        if (string.IsNullOrEmpty(builder.Configuration["OTEL_EXPORTER_OTLP_ENDPOINT"])) return;
        builder.Services.AddOpenTelemetry()
            .WithTracing(traces => traces
                .AddAspNetCoreInstrumentation(requests => requests.Filter = http => http.Request.Path != "/health")
                .AddSource("KvStore.Client", "KvStore.Persistence"))
            .WithMetrics(metrics => metrics.AddAspNetCoreInstrumentation().AddMeter("KvStore.Client", "KvStore.Persistence"))
            .UseOtlpExporter();
    }
}
