using System.Globalization;

namespace KvStore.Core.Termination;

/// <summary>The pods of the StatefulSet <c>kvstore</c> are named <c>kvstore-0</c>, <c>kvstore-1</c>, and so on.</summary>
internal static class PodNames
{
    /// <summary>Returns the ordinal in a pod's name, host name or HOST:PORT, or null if it is not of this StatefulSet.</summary>
    public static int? OrdinalOf(string statefulSet, string address)
    {
        var pod = address.Split('.', ':')[0];
        var prefix = $"{statefulSet}-";
        if (!pod.StartsWith(prefix, StringComparison.Ordinal)) return null;
        var isNumber = int.TryParse(pod.AsSpan(prefix.Length), NumberStyles.None, CultureInfo.InvariantCulture, out var ordinal);
        return isNumber ? ordinal : null;
    }
}
