using KvStore.DynamoDb.Tables;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Replies;
using KvStore.Node.Memory;
using KvStore.Node.Overload;

namespace KvStore.Node.TableApi;

/// <summary>
/// Charges one request's parsed form, items and reply to the node's memory. Its methods throw the request's error if memory is
/// short. Used by one caller at a time.
/// </summary>
internal sealed class CallMemory(RequestMemory.Share share, TimeProvider time)
{
    /// <summary>The largest items that fill a page, which a scan holds while it asks further partitions.</summary>
    public const int ItemsOfScan = 3;

    /// <summary>A page of a stream, whose last record may have two images.</summary>
    public const int ItemsOfRecords = ItemsOfScan + 2;

    /// <summary>The bytes that are reserved and unused.</summary>
    private long _spare;

    /// <summary>The part of the unused bytes that the items found so far need in the reply.</summary>
    private long _promised;

    private long _encoded;

    /// <summary>Null unless the request is a large write.</summary>
    public PortTicket? Ticket { get; set; }

    /// <summary>Returns the bytes that it has charged for parsing a body.</summary>
    public async ValueTask<long> ReserveParsed(ReadOnlyMemory<byte> body)
    {
        var bytes = JsonMemory.BytesOf(body.Span);
        if (bytes > share.Node.MaxRequestBytes)
            throw TableException.Validation($"The request {share.Node.NeedsTooMuch("Nothing was changed")}");
        return bytes == 0 || await share.TakeSoon(bytes, input: 0, time) ? bytes : throw ProtocolErrors.OutOfMemory();
    }

    /// <summary>Reserves the largest size of items that are about to be read, waiting briefly if necessary.</summary>
    public async ValueTask ReserveItems(int count)
    {
        if (count == 0) return;
        var bytes = (long)count * ItemLimits.ItemBytes;
        var taking = share.TakeSoon(bytes, input: 0, time);

        // The memory may be held by large writes that wait for this one's ticket.
        if (!taking.IsCompleted) Ticket?.EndAttempt(isServed: false);
        if (!await taking) throw ProtocolErrors.OutOfMemory();
        _spare += bytes;
    }

    /// <summary>Returns how many of the wanted items there is room for now, each with its copy in the reply.</summary>
    public int TryReserveWave(int wanted)
    {
        for (var count = wanted; count > 0; count /= 2)
        {
            var missing = Math.Max(0, (2L * count * ItemLimits.ItemBytes) - (_spare - _promised));
            if (!share.TryTake(missing)) continue;
            _spare += missing;
            return count;
        }
        return 0;
    }

    /// <summary>Records the size of the items that a wave has found.</summary>
    public void OnWaveRead(long bytes)
    {
        _spare -= bytes;
        _promised += bytes;
    }

    /// <summary>Charges a part of the reply. That of a write is never withheld because of other requests.</summary>
    public void AddReply(int bytes, bool isRead)
    {
        var missing = bytes - _spare;
        _spare = Math.Max(0, -missing);
        if ((_encoded += bytes) > share.Node.MaxRequestBytes)
        {
            throw TableException.Validation(
                $"The reply {share.Node.NeedsTooMuch(isRead ? "Nothing was changed" : "The request has run")}");
        }
        if (missing <= 0 || share.TryTake(missing)) return;
        if (isRead) throw ProtocolErrors.OutOfMemory();
        share.Change(missing);
    }
}
