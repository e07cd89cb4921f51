using OpenTelemetry.Metrics;

namespace KvStore.Http.Api.Metrics;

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
