namespace KvStore.Core.Calls;

/// <summary>How a call at a leader relates to the reservations of its keys.</summary>
internal enum ReservationRole
{
    /// <summary>It waits until none of its keys is reserved.</summary>
    Waits = 0,

    /// <summary>It waits, and then reserves its keys. It ends its batch, so that later calls queue for the reservation.</summary>
    Reserves = 1,

    /// <summary>Like <see cref="Reserves"/>, but it overtakes the waiting calls, and fails instead of waiting.</summary>
    Tries = 2,

    /// <summary>It helps to end a reservation, so it overtakes the waiting calls and waits for no reservation.</summary>
    Settles = 3,
}
