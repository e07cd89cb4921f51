using KvStore.Core.Identity;
using KvStore.Core.Registers;

namespace KvStore.Core.Tests.Registers;

/// <summary>Builds register values as the first cluster version stored them: with recent requests, but no history.</summary>
internal static class PlainValues
{
    /// <summary>Returns the value after one more change.</summary>
    public static RegisterValue With(this RegisterValue value, ReadOnlyMemory<byte>? data, RequestId request)
    {
        var recent = value.Recent.Length < RegisterValue.MaxRecent ? value.Recent : value.Recent.RemoveAt(0);
        return new RegisterValue(data, value.Version + 1, recent.Add(new RecentRequest(request, value.Version + 1)));
    }
}
