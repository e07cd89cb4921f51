using System.Globalization;
using System.Text;
using OpenTelemetry.Metrics;
using OpenTelemetry.Resources;

namespace KvStore.Http.Api.Metrics;

/// <summary>
/// Writes one scrape in the Prometheus text format or in OpenMetrics. OpenTelemetry's own exporter has no stable release, so an
/// application that embeds a node should not have to depend on it. PrometheusWriterSpec compares the two. Not thread-safe.
/// </summary>
internal sealed class PrometheusWriter(bool isOpenMetrics)
{
    private readonly StringBuilder _text = new();

    /// <summary>Returns the whole response.</summary>
    public string Write(Resource resource, IEnumerable<Metric> metrics)
    {
        WriteTarget(resource);
        var families = metrics.Where(HasPoints).GroupBy(PrometheusNames.FamilyOf);
        foreach (var family in families.OrderBy(family => family.Key, StringComparer.Ordinal))
        {
            WriteHeader(family.Key, family.First());
            foreach (var metric in family) WritePoints(family.Key, metric);
        }
        if (isOpenMetrics) _text.Append("# EOF\n");
        return _text.ToString();
    }

    private static bool HasPoints(Metric metric) => metric.GetMetricPoints().GetEnumerator().MoveNext();

    private static bool IsCounter(Metric metric) => metric.MetricType is MetricType.LongSum or MetricType.DoubleSum;

    private static string TypeOf(Metric metric)
    {
        if (metric.MetricType == MetricType.Histogram) return "histogram";
        return IsCounter(metric) ? "counter" : "gauge";
    }

    private static string ValueOf(Metric metric, in MetricPoint point) => metric.MetricType switch
    {
        MetricType.LongSum or MetricType.LongSumNonMonotonic => Number(point.GetSumLong()),
        MetricType.DoubleSum or MetricType.DoubleSumNonMonotonic => Number(point.GetSumDouble()),
        MetricType.LongGauge => Number(point.GetGaugeLastValueLong()),
        _ => Number(point.GetGaugeLastValueDouble()),
    };

    private static string Number(long value) => value.ToString(CultureInfo.InvariantCulture);

    private static string Number(double value) => value switch
    {
        double.PositiveInfinity => "+Inf",
        double.NegativeInfinity => "-Inf",
        _ => value.ToString(CultureInfo.InvariantCulture),
    };

    private static string LabelsOf(Metric metric, in MetricPoint point)
    {
        List<string> labels = [Label("otel_scope_name", metric.MeterName)];
        if (metric.MeterVersion.Length > 0) labels.Add(Label("otel_scope_version", metric.MeterVersion));
        foreach (var tag in point.Tags) labels.Add(Label(tag.Key, tag.Value));
        return string.Join(',', labels);
    }

    private static string Label(string name, object? value)
    {
        var text = value switch
        {
            bool flag => flag ? "true" : "false",
            _ => Convert.ToString(value, CultureInfo.InvariantCulture) ?? "",
        };
        return $"{PrometheusNames.Escape(name)}=\"{EscapeQuoted(text)}\"";
    }

    private static string EscapeLine(string text) =>
        text.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\n", "\\n", StringComparison.Ordinal);

    private static string EscapeQuoted(string text) => EscapeLine(text).Replace("\"", "\\\"", StringComparison.Ordinal);

    private void WriteTarget(Resource resource)
    {
        _text.Append(isOpenMetrics
            ? "# TYPE target info\n# HELP target Target metadata\n"
            : "# TYPE target_info gauge\n# HELP target_info Target metadata\n");
        var labels = resource.Attributes.Select(attribute => Label(attribute.Key, attribute.Value));
        WriteSample("target_info", string.Join(',', labels), "1");
    }

    private void WriteHeader(string family, Metric metric)
    {
        var name = IsCounter(metric) && !isOpenMetrics ? $"{family}_total" : family;
        WriteComment("TYPE", name, TypeOf(metric));
        if (isOpenMetrics && PrometheusNames.UnitOf(metric) is { } unit) WriteComment("UNIT", name, unit);
        if (metric.Description.Length > 0)
            WriteComment("HELP", name, isOpenMetrics ? EscapeQuoted(metric.Description) : EscapeLine(metric.Description));
    }

    private void WritePoints(string family, Metric metric)
    {
        foreach (ref readonly var point in metric.GetMetricPoints())
        {
            var labels = LabelsOf(metric, point);
            var isHistogram = metric.MetricType == MetricType.Histogram;
            if (isHistogram) WriteHistogram(family, labels, point);
            else WriteSample(IsCounter(metric) ? $"{family}_total" : family, labels, ValueOf(metric, point));

            var isCumulative = isHistogram || IsCounter(metric);
            if (isOpenMetrics && isCumulative)
                WriteSample($"{family}_created", labels, Number((point.StartTime - DateTimeOffset.UnixEpoch).TotalSeconds));
        }
    }

    private void WriteHistogram(string family, string labels, in MetricPoint point)
    {
        long count = 0;
        foreach (var bucket in point.GetHistogramBuckets())
        {
            count += bucket.BucketCount;
            WriteSample($"{family}_bucket", $"{labels},le=\"{Bound(bucket.ExplicitBound)}\"", Number(count));
        }
        WriteSample($"{family}_sum", labels, Number(point.GetHistogramSum()));
        WriteSample($"{family}_count", labels, Number(point.GetHistogramCount()));
    }

    /// <summary>
    /// A bound is a label, so its spelling identifies a series. OpenMetrics prescribes that of Go's <c>%g</c>, with ".0" after a
    /// whole number: 1e-05, 0.25, 5.0 and 1.048576e+06.
    /// </summary>
    private string Bound(double bound)
    {
        if (!isOpenMetrics || double.IsInfinity(bound)) return Number(bound);
        var hasExponent = bound is (> 0 and < 1e-4) or >= 1e6;
        return bound.ToString(hasExponent ? "0.##############e+00" : "0.0##############", CultureInfo.InvariantCulture);
    }

    private void WriteComment(string kind, string name, string text) =>
        _text.Append(CultureInfo.InvariantCulture, $"# {kind} {name} {text}\n");

    private void WriteSample(string name, string labels, string value) =>
        _text.Append(CultureInfo.InvariantCulture, $"{name}{{{labels}}} {value}\n");
}

/// <summary>
/// Translates names as OpenTelemetry's specification for Prometheus does: the counter <c>kv.storage.written</c> with the unit
/// <c>By</c> becomes <c>kv_storage_written_bytes_total</c>. Pure.
/// </summary>
internal static class PrometheusNames
{
    /// <summary>Returns a metric's name with its unit, but without a counter's suffix <c>_total</c>.</summary>
    public static string FamilyOf(Metric metric)
    {
        var name = Escape(metric.Name);
        if (UnitOf(metric) is not { } unit) return name;
        return name.EndsWith($"_{unit}", StringComparison.Ordinal) ? name : $"{name}_{unit}";
    }

    /// <summary>Returns null for a count, whose unit is in braces, such as <c>{key}</c>. A node has no other units.</summary>
    public static string? UnitOf(Metric metric) => metric.Unit switch
    {
        "s" => "seconds",
        "By" => "bytes",
        _ => null,
    };

    /// <summary>Replaces the characters that the name of a metric or label cannot have.</summary>
    public static string Escape(string name) =>
        string.Concat(name.Select(letter => char.IsAsciiLetterOrDigit(letter) ? letter : '_'));
}
