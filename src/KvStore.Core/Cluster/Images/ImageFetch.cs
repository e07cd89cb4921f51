namespace KvStore.Core.Images;

/// <summary>
/// Pulls one image from a source, by keeping a window of byte ranges requested. Owned by an actor; not thread-safe.
/// <para>Invariants: (1) the bytes are appended once and in order, and all come from one export; (2) at most a window of bytes is
/// requested and not appended; (3) there is at most one <see cref="FetchEffect.Finish"/> or <see cref="FetchEffect.Fail"/>.
/// </para>
/// </summary>
internal sealed class ImageFetch(ImageMessage.Open request, ImageOptions options)
{
    /// <summary>The chunks that have overtaken an earlier one, by offset.</summary>
    private readonly SortedList<long, ReadOnlyMemory<byte>> _early = [];

    private ImageMessage.Offer? _offer;
    private long _requested;
    private TimeSpan _heardAt;
    private TimeSpan _resendAt;
    private TimeSpan _pause;
    private bool _isOver;
    private bool _isClosed;

    /// <summary>The round trip to the source if it is in another site; otherwise zero.</summary>
    public TimeSpan RoundTrip { get; set; }

    /// <summary>The number of bytes that have been appended.</summary>
    public long Appended { get; private set; }

    /// <summary>The size of the image; 0 until the source has prepared it.</summary>
    public long Length => _offer?.Length ?? 0;

    public void Start(TimeSpan now, List<FetchEffect> effects)
    {
        OnProgress(now);
        effects.Add(new FetchEffect.Send(request));
    }

    public void OnMessage(ImageMessage message, TimeSpan now, List<FetchEffect> effects)
    {
        if (_isOver || message.Fetch != request.Fetch) return;
        switch (message)
        {
            case ImageMessage.Waiting when _offer is null:
                _heardAt = now;
                break;
            case ImageMessage.Offer offer when _offer is null:
                _offer = offer;
                OnProgress(now);
                Continue(offer, effects);
                break;
            // The source restarts, and a repeated request makes it export again. Those bytes belong to another image.
            case ImageMessage.Chunk chunk when chunk.Export == _offer?.Export:
                OnChunk(chunk, now, effects);
                Continue(_offer, effects);
                break;
            case ImageMessage.Refused refused:
                Fail(refused.Failure, effects);
                break;
        }
    }

    /// <summary>Call it several times in each <see cref="ImageOptions.ResendAfter"/>.</summary>
    public void OnTick(TimeSpan now, List<FetchEffect> effects)
    {
        if (_isOver) return;
        if (now - _heardAt >= options.Timeout)
        {
            Fail(ImageFailure.TimedOut, effects);
            return;
        }
        if (now < _resendAt) return;
        if (_offer is null) effects.Add(new FetchEffect.Send(request));
        else
        {
            // The chunks may only be slow. Their copies would fill the link if they were requested at a fixed rate.
            _pause += _pause;
            _requested = Appended;
            Continue(_offer, effects);
        }
        _resendAt = now + _pause;
    }

    /// <summary>Releases the source's export. Later events and calls are ignored.</summary>
    public void End(bool isDamaged, List<FetchEffect> effects)
    {
        if (_isClosed) return;
        _isOver = true;
        _isClosed = true;
        _early.Clear();
        effects.Add(new FetchEffect.Send(new ImageMessage.Close(request.Fetch, isDamaged)));
    }

    private void OnChunk(ImageMessage.Chunk chunk, TimeSpan now, List<FetchEffect> effects)
    {
        var end = chunk.Offset + chunk.Bytes.Length;
        var isWanted = end > Appended && end <= _requested;
        if (!isWanted) return;
        _early[chunk.Offset] = chunk.Bytes;
        while (_early.Count > 0 && _early.GetKeyAtIndex(0) <= Appended)
        {
            var known = Appended - _early.GetKeyAtIndex(0);
            var bytes = _early.GetValueAtIndex(0);
            _early.RemoveAt(0);
            if (known >= bytes.Length) continue;
            effects.Add(new FetchEffect.Append(bytes[(int)known..]));
            Appended += bytes.Length - known;
            OnProgress(now);
        }
    }

    /// <summary>Fills the window, or finishes.</summary>
    private void Continue(ImageMessage.Offer offer, List<FetchEffect> effects)
    {
        Invariant.Check(Appended <= offer.Length, "no byte follows the end of an image");
        if (Appended == offer.Length)
        {
            _isOver = true;
            effects.Add(new FetchEffect.Finish());
            return;
        }
        _requested = Math.Max(_requested, Appended);
        while (_requested < offer.Length)
        {
            var length = (int)Math.Min(options.ReadBytes, offer.Length - _requested);
            if (_requested + length - Appended > options.WindowOf(RoundTrip)) return;
            effects.Add(new FetchEffect.Send(new ImageMessage.Read(offer.Fetch, offer.Export, _requested, length)));
            _requested += length;
        }
    }

    private void OnProgress(TimeSpan now)
    {
        _heardAt = now;
        _pause = options.ResendAfter + RoundTrip;
        _resendAt = now + _pause;
    }

    private void Fail(ImageFailure failure, List<FetchEffect> effects)
    {
        _isOver = true;
        effects.Add(new FetchEffect.Fail(failure));
    }
}

/// <summary>What an <see cref="ImageFetch"/> asks its actor to do, in order.</summary>
internal abstract record FetchEffect
{
    private FetchEffect()
    {
    }

    /// <summary>Sends a message to the source.</summary>
    public sealed record Send(ImageMessage Message) : FetchEffect;

    /// <summary>Writes the next bytes of the image.</summary>
    public sealed record Append(ReadOnlyMemory<byte> Bytes) : FetchEffect;

    /// <summary>All bytes have been appended. Makes them durable, and calls <see cref="ImageFetch.End"/>.</summary>
    public sealed record Finish : FetchEffect;

    /// <summary>Discards what was appended, and calls <see cref="ImageFetch.End"/>.</summary>
    public sealed record Fail(ImageFailure Failure) : FetchEffect;
}
