using System.Diagnostics.Metrics;
using System.Net;
using System.Text.RegularExpressions;
using KvStore.Http.Api.Metrics;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using OpenTelemetry.Metrics;
using OpenTelemetry.Resources;

namespace KvStore.Listeners.Tests.Http;

/// <summary>Compares <c>/metrics</c> with the output of OpenTelemetry's exporter, which earlier releases served.</summary>
public sealed partial class PrometheusWriterSpec : IAsyncLifetime, IDisposable
{
    private const string OfPrometheus2 =
        "application/openmetrics-text;version=1.0.0,application/openmetrics-text;version=0.0.1;q=0.75,"
        + "text/plain;version=0.0.4;q=0.5,*/*;q=0.1";

    private readonly Meter _meter = new($"Compared.{Guid.NewGuid():N}");
    private readonly FakeTimeProvider _time = new();
    private readonly HttpClient _http = new(new HttpClientHandler { AutomaticDecompression = DecompressionMethods.GZip });
    private WebApplication _app = null!;

    public async Task InitializeAsync()
    {
        var scraper = new MetricsScraper(_time);
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Services.AddRouting();
        builder.Services.AddOpenTelemetry().ConfigureResource(resource => resource.AddService("kvstore"))
            .WithMetrics(metrics => metrics.AddMeter(_meter.Name).AddReader(scraper.Reader).AddPrometheusExporter());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        _app = builder.Build();
        _app.MapPrometheusScrapingEndpoint("/reference");
        MetricsEndpoint.Map(_app, scraper);
        await _app.StartAsync();
        _http.BaseAddress = new Uri(_app.Urls.Single());
    }

    public async Task DisposeAsync() => await _app.DisposeAsync();

    public void Dispose()
    {
        _http.Dispose();
        _meter.Dispose();
    }

    [Theory]
    [InlineData("*/*", "text/plain")]
    [InlineData("application/openmetrics-text;q=0.2,text/plain;q=0.5", "text/plain")]
    [InlineData(OfPrometheus2, "application/openmetrics-text")]
    public async Task Every_kind_of_instrument_has_the_same_series_and_values(string accept, string mediaType)
    {
        RecordEveryKind();

        var expected = await Scrape("/reference", accept);
        var actual = await Scrape("/metrics", accept);

        Assert.Equal(mediaType, actual.MediaType);
        Assert.Contains("kv_written_bytes_total{", actual.Text, StringComparison.Ordinal);
        Assert.Equal(WithoutTimes(expected.Text), WithoutTimes(actual.Text));
    }

    [Fact]
    public async Task A_collection_is_reused_until_its_cache_time_has_passed()
    {
        var readings = 0;
        _meter.CreateObservableGauge("kv.readings", () => ++readings);
        var first = await Scrape("/metrics", "*/*");
        Assert.Equal(first, await Scrape("/metrics", "*/*"));

        _time.Advance(MetricsScraper.CacheTime);

        Assert.Matches("kv_readings{.*} 2", (await Scrape("/metrics", "*/*")).Text);
    }

    /// <summary>Each reader has its own start time.</summary>
    private static string WithoutTimes(string text) => CreationTime().Replace(text, "");

    [GeneratedRegex(@"(?<=_created\{.*\} )\d{10}(\.\d+)?$", RegexOptions.Multiline)]
    private static partial Regex CreationTime();

    private void RecordEveryKind()
    {
        var written = _meter.CreateCounter<long>("kv.written", "By", "A \"quoted\" text\nwith a \\");
        written.Add(long.MaxValue, KeyValuePair.Create<string, object?>("bucket.name", "\"größe\"\n\\"));
        written.Add(1, new("strong", true), new("level", 3), new("nothing", null));
        _meter.CreateCounter<double>("kv.busy.seconds", "s").Add(0.125);
        _meter.CreateCounter<long>("kv.never_measured");
        _meter.CreateUpDownCounter<int>("kv.anti-entropy.open", "{exchange}").Add(-2);
        _meter.CreateUpDownCounter<double>("kv.balance").Add(-2.5);
        _meter.CreateObservableCounter("kv.items", () => 7L, "{item}");
        _meter.CreateObservableGauge("kv.members", () => 3, "{node}", "Members");
        _meter.CreateObservableGauge("kv.nothing", () => Array.Empty<Measurement<int>>());
        _meter.CreateObservableGauge("kv.limit", () => double.PositiveInfinity);
        double[] bounds = [0, 0.00001, 0.000025, 0.0001, 0.25, 1, 2.5, 10, 65_536, 262_144, 1e6, 1 << 20, 1 << 24, 1L << 32];
        var duration = _meter.CreateHistogram<double>(
            "kv.duration", "s", "Latency", tags: null, new InstrumentAdvice<double> { HistogramBucketBoundaries = bounds });
        foreach (var seconds in (double[])[0.125, 2, 2, 1e10]) duration.Record(seconds);
    }

    private async Task<(string? MediaType, string Text)> Scrape(string path, string accept)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, path);
        request.Headers.TryAddWithoutValidation("Accept", accept);
        using var response = await _http.SendAsync(request);
        response.EnsureSuccessStatusCode();
        return (response.Content.Headers.ContentType?.MediaType, await response.Content.ReadAsStringAsync());
    }
}
